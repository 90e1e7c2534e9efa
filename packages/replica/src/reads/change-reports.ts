import type { ChangeObserver } from '@holdfast/protocol';
import type { SessionMachine } from '@holdfast/sessions';

/** Passes the changes of each applied entry to an observer. Without one, the state machine collects none. */
export class ChangeReports {
  readonly #machine: () => SessionMachine;
  #observer: ChangeObserver | undefined;
  #revision = 0;

  constructor(machine: () => SessionMachine) {
    this.#machine = machine;
  }

  /** Replaces the observer, which gets every change after the returned revision. */
  observe(observer: ChangeObserver | undefined): number {
    const { recent, revision } = this.#machine();
    this.#observer = observer;
    this.#revision = revision;
    recent.journal = observer && [];
    return revision;
  }

  onApplied(): void {
    const observer = this.#observer;
    if (observer === undefined) return;
    const { recent, revision } = this.#machine();
    const isRestored = recent.restoredRevision > this.#revision;
    const changes = recent.journal?.splice(0) ?? [];
    this.#revision = revision;
    if (isRestored) observer.onReplaced('restore', revision);
    else if (changes.length > 0) observer.onChanges(changes);
  }

  /** Call when a snapshot has replaced the state machine. */
  onReplaced(): void {
    this.#observer?.onReplaced('snapshot', this.observe(this.#observer));
  }
}
