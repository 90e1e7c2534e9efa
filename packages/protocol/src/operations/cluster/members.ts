import { choice, integer, members as membersOf, request, response, rows, text } from '../../bytes/parts.ts';
import { query } from '../definition.ts';

export interface MemberInfo {
  readonly nodeId: number;
  readonly name: string;
  readonly peerId: string;
  readonly address: string;
  readonly role: 'voter' | 'learner';
}
export interface MemberList {
  readonly items: readonly MemberInfo[];
}

export const memberListCodec = response<MemberList>({
  items: rows(
    membersOf<MemberInfo>({
      nodeId: integer,
      name: text,
      peerId: text,
      address: text,
      role: choice('voter', 'learner'),
    }),
  ),
});

export const members = query({
  type: 'members',
  code: 71,
  access: 'monitor',
  keys: 'none',
  request: request<{ readonly type: 'members' }>('members', {}),
  answer: memberListCodec,
  isLinearizable: () => false,
  isAlwaysServed: true,
});
