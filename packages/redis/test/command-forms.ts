/** Templates of commands. `random-commands.ts` replaces the lower-case placeholders. */

function forms(text: string): readonly (readonly string[])[] {
  return text
    .trim()
    .split(/\s*[|\n]\s*/)
    .map((form) => form.split(' '));
}

export const keyForms = forms(`
  GET k|SET k v|SET k v|SET k i|SET k v NX|SET k v XX|SET k v GET|SET k v NX GET|SET k v EX t|SET k v KEEPTTL|SET k v PX 0
  SET k v EX x|SET k v NX XX|SETEX k t v|SETEX k 0 v|PSETEX k 900000 v|SETNX k v|GETSET k v|GETDEL k|GETEX k
  GETEX k EX t|GETEX k PERSIST|MGET k k k|MSET k v k v|MSET k v k|MSETNX k v k v|APPEND k v|STRLEN k|GETRANGE k i i
  SETRANGE k 3 v|SETRANGE k -1 v|INCR k|DECR k|INCRBY k i|DECRBY k i|INCRBY k 9223372036854775807|INCRBYFLOAT number 0.5
  DEL k|DEL k k|UNLINK k|EXISTS k k|TYPE k|TOUCH k k|RENAME k k|RENAMENX k k|COPY k k|COPY k k REPLACE
  EXPIRE k t|EXPIRE k -1|EXPIRE k t NX|EXPIRE k t XX|EXPIRE k 500 GT|EXPIRE k 9000 LT|EXPIRE k t NX XX|EXPIRE k t WHAT
  PEXPIREAT k 1|PERSIST k|TTL k|HSET k f v|HSET k f v f i|HSET k f|HSETNX k f v|HMSET k f v|HGET k f|HMGET k f f|HDEL k f f
  HEXISTS k f|HLEN k|HINCRBY k f i|HINCRBYFLOAT k f 1.5|HSTRLEN k f|SADD k v v|SREM k v|SISMEMBER k v|SMISMEMBER k v v
  SCARD k|SMOVE k k v|SINTERSTORE k k k|SUNIONSTORE k k k|SDIFFSTORE k k k|DBSIZE|KEYS k|PUBLISH k v|SPUBLISH k v|ECHO v
  RPUSH k v v|LPOP k|LRANGE k 0 -1|ZADD k i v|ZPOPMIN k|MOVE k 1|MOVE k i|COPY k k DB 1|COPY k k REPLACE DB 0|COPY k k DB v
`);

/** A field that may FAIL follows one that changes: Redis hides from WATCH that a failed field has extended the string. */
export const bitForms = forms(`
  SETBIT k offset bit|SETBIT k offset bit|SETBIT k i i|SETBIT k 4294967296 1|GETBIT k offset|GETBIT k v|GET k|GET k
  BITCOUNT k|BITCOUNT k i i|BITCOUNT k r r unit|BITPOS k bit|BITPOS k i|BITPOS k bit i|BITPOS k bit i i|BITPOS k bit r r unit
  BITOP operator k k|BITOP operator k k k|BITOP operator k k k k|BITOP v k k|BITFIELD k|BITFIELD k GET int|BITFIELD k GET v 0
  BITFIELD k GET int position|BITFIELD k SET int position operand|BITFIELD k incrby int position operand GET int position
  BITFIELD k OVERFLOW SAT SET int position operand|BITFIELD k OVERFLOW sat INCRBY int position operand|BITFIELD k OVERFLOW v
  BITFIELD k INCRBY u2 0 1 OVERFLOW FAIL INCRBY int #2 operand SET int #3 operand|BITFIELD k SET u8 i v
  BITFIELD_RO k GET int position GET int position|BITFIELD_RO k SET u8 0 1|SET k v|SET k \xff\xff|DEL k|EXPIRE k t|TTL k
`);

/** Chosen more often than the others, most of which shrink a collection. */
export const growingForms = forms('HSET h fields|SADD s members|RPUSH l members|ZADD z scored');

/** These are also sent with a wrong, missing or extra argument. */
export const collectionForms = forms(`
  HSET h fields|HSET h m m|HSET h m i|HSETNX h m v|HDEL h members|HDEL h m|HGET h m|HMGET h m m m|HEXISTS h m|HLEN h
  HSTRLEN h m|HINCRBY h m i|HGETALL h|HKEYS h|HVALS h|HRANDFIELD h|HRANDFIELD h r|HRANDFIELD h r WITHVALUES
  SADD s members|SADD s m|SREM s members|SREM s m|SMOVE s s m|SCARD s|SISMEMBER s m|SMISMEMBER s m m|SMEMBERS s
  SRANDMEMBER s|SRANDMEMBER s r|SUNION s s|SINTER s s|SDIFF s s s|SINTERCARD 2 s s|SINTERCARD 2 s s LIMIT i
  SUNIONSTORE s s s|SINTERSTORE s s s|SDIFFSTORE s s s
  LPUSH l members|RPUSH l members|LPUSH l i i|RPUSH l m|LPUSHX l m m|RPUSHX l m|LPOP l|RPOP l|LPOP l r|RPOP l r
  LLEN l|LINDEX l r|LSET l r m|LRANGE l r r|LRANGE l 0 -1|LTRIM l r r|LREM l i m|LINSERT l BEFORE m m|LINSERT l AFTER m m
  LPOS l m|LPOS l m RANK i|LPOS l m COUNT 0|LPOS l m RANK i COUNT 2 MAXLEN r|LMOVE l l side side|RPOPLPUSH l l
  LMPOP 2 l l side|LMPOP 2 l l side COUNT r
  ZADD z scored|ZADD z flag scored|ZADD z flag CH scored|ZADD z d m|ZADD z flag flag d m|ZADD z flag INCR d m
  ZINCRBY z d m|ZREM z members|ZREM z m|ZCARD z|ZSCORE z m|ZMSCORE z m m|ZRANK z m|ZREVRANK z m|ZCOUNT z b b
  ZRANGE z r r|ZRANGE z 0 -1 WITHSCORES|ZRANGE z r r REV|ZREVRANGE z r r WITHSCORES|ZRANGE z r r LIMIT i -1
  ZRANGE z b b BYSCORE LIMIT i r|ZRANGE z b b BYSCORE REV WITHSCORES|ZRANGEBYSCORE z b b|ZREVRANGEBYSCORE z b b LIMIT i r
  ZRANGESTORE z z r r|ZRANGESTORE z z b b BYSCORE REV|ZREMRANGEBYRANK z r r|ZREMRANGEBYSCORE z b b
  ZPOPMIN z|ZPOPMAX z|ZPOPMIN z r|ZPOPMAX z r|ZMPOP 2 z z MIN|ZMPOP 2 z z MAX COUNT r
  ZRANDMEMBER z|ZRANDMEMBER z r|ZRANDMEMBER z r WITHSCORES
  ZUNION 2 z s WITHSCORES|ZUNION 2 z z WEIGHTS i i AGGREGATE how WITHSCORES|ZINTER 2 z z|ZDIFF 2 z z WITHSCORES|ZDIFF 2 s z
  ZINTER 2 z z WEIGHTS factor factor AGGREGATE how WITHSCORES|ZINTERCARD 2 z s|ZINTERCARD 2 z z LIMIT i
  ZUNIONSTORE z 3 z z s|ZINTERSTORE z 2 z z WEIGHTS factor factor|ZDIFFSTORE z 2 z s
  SORT l|SORT c ALPHA DESC LIMIT i r|SORT c ALPHA STORE l|SORT_RO c BY weight:* GET # GET weight:* GET hash:*->1
`);

/** With other arguments, their result would be random or unspecified. */
export const exactCollectionForms = forms(`
  SPOP s 0|SPOP s 100000|SPOP s -1|SORT lex BY nosort DESC LIMIT i r|SORT c BY nosort LIMIT i r STORE l
  ZADD lex unscored|ZADD lex unscored|ZRANGEBYLEX lex e e|ZREVRANGEBYLEX lex e e LIMIT i r|ZRANGE lex e e BYLEX REV
  ZLEXCOUNT lex e e|ZREMRANGEBYLEX lex e e|ZRANGESTORE z lex e e BYLEX|MSET weight:1 i weight:2 d
  HSCAN h 0 COUNT 9999|SSCAN s 0 COUNT 9999 MATCH *1*|ZSCAN z 0 MATCH ?? COUNT 9999|SSCAN s 0 COUNT 0|ZSCAN z x
  DEL c|TYPE c|EXPIRE c t|EXPIRE c t|TTL c|TTL c|PERSIST c|GET c
  RENAME h h|RENAME l l|RENAME s s|RENAME z z|COPY h h REPLACE|COPY l l REPLACE|COPY s s REPLACE|COPY z z REPLACE
`);

/** RESTORE's TTL and options. */
export const restoreOptions = forms(`
  0|0 REPLACE|0 REPLACE|0 replace IDLETIME i|0 REPLACE FREQ i|900000 REPLACE|0 REPLACE ABSTTL|1 REPLACE ABSTTL|-1 REPLACE
  x REPLACE|0 FREQ 256|0 IDLETIME 1 FREQ 1|0 IDLETIME|0 FREQ x|0 WHAT
`);

export const redis72Forms = forms('ZRANK z m WITHSCORE|ZREVRANK z m WITHSCORE');

export const growingStreamForms = forms(`
  XADD st next f v|XADD st next f v m m|XADD st 3-* m m|XGROUP CREATE st group 0 MKSTREAM
  XREADGROUP GROUP group consumer COUNT 2 STREAMS st >
`);

/** None depends on the time, or on how much `~` trims. Before 7.2, XSETID also accepts an ID below a deleted one. */
export const streamForms = forms(`
  XADD st id f v|XADD st NOMKSTREAM next f v|XADD st MAXLEN r next f v|XADD st MINID = id next f v|XADD st next f v f
  XTRIM st MAXLEN r|XTRIM st MINID id|XTRIM st MAXLEN 5 LIMIT i|XTRIM st MAXLEN ~ 9999 LIMIT i|XDEL st id id|XLEN st
  XRANGE st - +|XRANGE st edge edge|XRANGE st edge + COUNT i|XREVRANGE st edge edge|XREVRANGE st + edge COUNT i
  XREAD STREAMS st id|XREAD COUNT i STREAMS st st id $|XREAD COUNT 2 STREAMS st st 0 0|XREAD STREAMS st >
  XSETID st 3-9|XSETID st 3-9 ENTRIESADDED r MAXDELETEDID id|XINFO STREAM st|XINFO STREAM st FULL COUNT r|XINFO GROUPS st
  XGROUP CREATE st group $|XGROUP CREATE st group id ENTRIESREAD i|XGROUP SETID st group id|XGROUP DESTROY st group
  XGROUP SETID st group $ ENTRIESREAD i|XGROUP DELCONSUMER st group consumer|XINFO CONSUMERS st group
  XREADGROUP GROUP group consumer NOACK COUNT i STREAMS st >|XREADGROUP GROUP group consumer STREAMS st st > id
  XREADGROUP GROUP group consumer COUNT i STREAMS st 0|XACK st group id id id|XPENDING st group
  XPENDING st group edge edge r|XPENDING st group IDLE 0 - + 9 consumer|XPENDING st group IDLE 9000000 - + 9
  XCLAIM st group consumer 0 id id id|XCLAIM st group consumer 0 id id FORCE JUSTID LASTID id
  XCLAIM st group consumer 0 id id RETRYCOUNT i IDLE 5|XCLAIM st group consumer 9000000 id id
  XAUTOCLAIM st group consumer 0 edge COUNT i|XAUTOCLAIM st group consumer 0 0 JUSTID|XAUTOCLAIM st group consumer 9000000 -
  DEL st|TYPE st|EXPIRE st t|TTL st|RENAME st st|COPY st st REPLACE|GET st|LLEN st|XLEN hll|PFCOUNT st|DEL st hll
  PFADD hll m|PFADD hll members|PFADD hll|PFCOUNT hll|PFCOUNT hll hll|PFMERGE hll hll hll|GET hll
`);

/**
 * Long lives of consumer groups: their pending entries are trimmed, deleted, claimed and delivered again, and their
 * position falls behind a trim or moves back. `fresh` is a new ID, and `recent` one of the latest.
 */
export const groupForms = forms(`
  XADD st fresh f v|XADD st fresh f v f i|XADD st MAXLEN few fresh f v|XADD st MINID recent fresh f v
  XTRIM st MAXLEN few|XTRIM st MINID recent|XDEL st recent recent|XGROUP SETID st group recent|XGROUP SETID st group 0
  XGROUP CREATE st group 0 MKSTREAM|XGROUP CREATE st group recent MKSTREAM|XGROUP DELCONSUMER st group consumer
  XREADGROUP GROUP group consumer COUNT few STREAMS st >|XREADGROUP GROUP group consumer COUNT few STREAMS stream:0 stream:1 > >
  XREADGROUP GROUP group consumer COUNT 40 STREAMS st >|XREADGROUP GROUP group consumer NOACK COUNT few STREAMS st >
  XREADGROUP GROUP group consumer COUNT few STREAMS st recent|XREADGROUP GROUP group consumer COUNT 40 STREAMS st 0
  XREADGROUP GROUP group consumer COUNT few STREAMS stream:1 stream:0 0 0|XREAD COUNT 40 STREAMS stream:0 stream:1 recent 0
  XACK st group recent recent recent|XPENDING st group|XPENDING st group - + 99 consumer|XPENDING st group IDLE 9000000 - + 99
  XCLAIM st group consumer 0 recent recent recent IDLE 9900000|XCLAIM st group consumer 9000000 recent recent recent
  XCLAIM st group consumer 0 recent recent FORCE|XCLAIM st group consumer 0 recent recent JUSTID IDLE 9900000
  XAUTOCLAIM st group consumer 0 recent COUNT few|XAUTOCLAIM st group consumer 0 0 COUNT 40
  XAUTOCLAIM st group consumer 9000000 0 COUNT few|XAUTOCLAIM st group consumer 0 0 COUNT few JUSTID
  XINFO STREAM st FULL COUNT 0|XINFO GROUPS st
`);
