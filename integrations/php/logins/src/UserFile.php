<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Closure;
use Generator;

/** A transition's file of users: a list, a CSV export, or a table as `mysql` or `psql` prints it. */
final class UserFile
{
    private const TABLE_RULE = '/^\+?-{2,}[-+]*$/D';
    private const TABLE_FOOTER = '/^(\(\d+ rows?\)|\d+ rows? in set.*)$/D';
    private const SHOWN_LINES_MAX = 10;

    /**
     * Looks up every account before it returns any.
     *
     * @template T
     * @param non-empty-list<string> $columns what a header may call the users' column, in the order of preference
     * @param Closure(string): ?T $find returns null if the text names no account
     * @return non-empty-list<T>
     */
    public static function read(string $path, array $columns, Closure $find): array
    {
        [$users, $unknown, $column] = [[], [], null];
        foreach (self::rows(self::text($path)) as $line => [$cells, $isHeader]) {
            if ($column === null) {
                $named = array_intersect(array_map(strtolower(...), $columns), array_map(strtolower(...), $cells));
                if ($named === [] && count($cells) > 1) {
                    throw new LoginsException("line $line of $path has several columns. Begin the file with a header "
                        . "that calls the users' column \"$columns[0]\", or export only that column.");
                }
                $column = $named === [] ? 0 : array_search(reset($named), array_map(strtolower(...), $cells), true);
                if ($named !== [] || $isHeader) {
                    continue;
                }
            }
            $user = ($cells[$column] ?? '') === '' ? null : $find($cells[$column]);
            $user === null ? $unknown[] = $line : $users[] = $user;
        }
        if ($unknown !== []) {
            $rest = count($unknown) - self::SHOWN_LINES_MAX;
            $lines = implode(', ', array_slice($unknown, 0, self::SHOWN_LINES_MAX));
            $lines .= $rest > 0 ? " and $rest more" : '';
            throw new LoginsException("$path names no account on line $lines, so the transition has not run. "
                . 'Correct or remove each of these lines, and run it again.');
        }

        return $users ?: throw new LoginsException("$path names no account, so the transition has not run. "
            . 'Export the users again.');
    }

    private static function text(string $path): string
    {
        $text = is_dir($path) ? false : @file_get_contents($path);
        if ($text === false) {
            throw new LoginsException("cannot read the file $path. Check its name and permissions.");
        }
        if (str_contains($text, "\0") || !preg_match('//u', $text)) {
            throw new LoginsException("$path is not UTF-8 text. Save it as CSV in UTF-8.");
        }

        return preg_replace(['/^\xEF\xBB\xBF/', '/\r\n?/'], ['', "\n"], $text);
    }

    /** @return Generator<int, array{list<string>, bool}> by line number, the cells and whether they head a table */
    private static function rows(string $text): Generator
    {
        $lines = array_map(trim(...), explode("\n", $text));
        $rules = preg_grep(self::TABLE_RULE, $lines);
        if ($rules === []) {
            return yield from self::csvRows($text);
        }
        $rows = array_diff_key(array_filter($lines, strlen(...)), $rules, preg_grep(self::TABLE_FOOTER, $lines));
        $header = array_key_first($rows);
        // Without a header, the last rule of a table with one row also follows its first row.
        $hasHeader = isset($rules[$header + 1]) && (count($rules) !== 2 || count($rows) > 1);
        $isFramed = reset($rules)[0] === '+';
        foreach ($rows as $at => $row) {
            $cells = explode('|', $isFramed ? substr($row, 1, -1) : $row);
            yield $at + 1 => [array_map(trim(...), $cells), $hasHeader && $at === $header];
        }
    }

    /** @return Generator<int, array{list<string>, false}> */
    private static function csvRows(string $text): Generator
    {
        $first = preg_replace('/"[^"]*"/', '', (string) strtok($text, "\n"));
        $separator = preg_match('/[,;\t]/', $first, $match) ? $match[0] : ',';
        $stream = fopen('php://memory', 'r+');
        fwrite($stream, $text);
        rewind($stream);
        [$line, $offset, $width] = [1, 0, null];
        while (($cells = fgetcsv($stream, null, $separator, '"', '')) !== false) {
            $cells = array_map(fn (?string $cell) => trim((string) $cell), $cells);
            if (implode($cells) !== '') {
                // In a list of one column, a separator is part of the text.
                $width ??= count($cells);
                yield $line => [$width === 1 ? [implode($separator, $cells)] : $cells, false];
            }
            $line += substr_count($text, "\n", $offset, ftell($stream) - $offset);
            $offset = ftell($stream);
        }
    }
}
