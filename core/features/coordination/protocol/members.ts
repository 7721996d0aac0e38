import { query } from '../../../client/protocol/sessions.js';
import { MemberList } from './members.proto.js';

/** Answered as soon as the members differ from those of the request. */
export const NEXT_MEMBERS = query(8, MemberList, MemberList);
