/*
 * The design of read leases, which cluster/src/leasing implements: no holder allows what an acknowledged revocation denies.
 *
 * Raft is reduced to its committed log. The leader waits for each holder separately, so one holder stands for all.
 * The length of the lease is constant: a holder gets another one only by leaving, being dropped and entering again.
 *
 * A holder leaves the roster in two steps. While it is LEAVING, it must not read, but the leader still waits for it. It is
 * dropped once that entry has settled like a revocation. So a new leader needs only the rows, and no time of the removal.
 */

#define MAX_REVISION 6
#define LEASE 2
/* The holder's clock misses at most one of this many ticks. */
#define WAIT 3

#define OUT 0
#define HOLDING 1
#define LEAVING 2

/* The leader's wait until the holder has applied a revision, or has lost its lease. */
typedef Wait { byte revision; byte ticks }
#define is_settled(wait) (wait.revision && (applied >= wait.revision || wait.ticks == 0))

byte committed;
byte roster[MAX_REVISION + 1];
byte revoked_in;
byte left_in;

byte leader_view;
Wait revocation;
Wait removal;
bool is_retry;
bool is_acknowledged;

byte applied;
byte lease_ticks;
byte ticks_until_miss;
bool is_in_round;
byte round_revision;
byte round_ticks;

inline commit(state) { roster[committed + 1] = state; committed++ }

inline count_down(rest) { rest = (rest > 0 -> rest - 1 : 0) }

inline clear(wait) { wait.revision = 0; wait.ticks = 0 }

#define NONE 0
#define NO_WAIT 1
#define LEASE_FROM_END 2
#define READ_BEFORE_ENTRY 3
#define REMOVED_HOLDER_FORGOTTEN 4
#define DROPPED_EARLY 5
#define RETRY_WITHOUT_WAIT 6
#define STOPPED_CLOCK 7

#define skips_wait (roster[leader_view] == OUT || BUG == NO_WAIT \
  || (BUG == REMOVED_HOLDER_FORGOTTEN && roster[leader_view] == LEAVING) \
  || (BUG == RETRY_WITHOUT_WAIT && is_retry))
#define is_holding (roster[(BUG == READ_BEFORE_ENTRY -> committed : applied)] == HOLDING)
#define has_room (committed < MAX_REVISION)

active proctype leader() {
  do
  :: d_step { has_room && roster[committed] != HOLDING -> commit(HOLDING); left_in = 0 }
  :: d_step { has_room && roster[committed] == HOLDING -> commit(LEAVING); left_in = committed }
  :: d_step { has_room && !revoked_in -> commit(roster[committed]); revoked_in = committed }
  :: d_step { leader_view < committed -> leader_view++ }

  :: d_step { revoked_in && leader_view >= revoked_in && !revocation.revision ->
       revocation.revision = revoked_in;
       revocation.ticks = (skips_wait -> 0 : WAIT) }
  :: d_step { is_settled(revocation) -> is_acknowledged = true }

  :: d_step { left_in && leader_view >= left_in && removal.revision != left_in ->
       removal.revision = left_in;
       removal.ticks = (BUG == DROPPED_EARLY -> 0 : WAIT) }
  :: d_step { has_room && is_settled(removal) && removal.revision == left_in -> commit(OUT); left_in = 0 }

  /* A new leader knows no wait, and the caller repeats its request there. */
  :: d_step { clear(revocation); clear(removal); leader_view = committed; is_retry = (revoked_in > 0) }
  od
}

active proctype holder() {
  do
  :: d_step { applied < committed -> applied++ }

  /* A round of the barrier includes at least what was committed when it began. */
  :: d_step { is_in_round = true; round_revision = committed; round_ticks = LEASE }
  :: d_step { is_in_round && applied >= round_revision ->
       lease_ticks = (BUG == LEASE_FROM_END -> LEASE : round_ticks);
       is_in_round = false; round_revision = 0; round_ticks = 0 }

  :: d_step { is_holding && lease_ticks > 0 -> assert(!is_acknowledged || applied >= revoked_in) }
  od
}

active proctype clocks() {
  do
  :: atomic {
       count_down(revocation.ticks);
       count_down(removal.ticks);
       if
       :: ticks_until_miss == 0 || BUG == STOPPED_CLOCK -> ticks_until_miss = WAIT - 1
       :: count_down(ticks_until_miss); count_down(lease_ticks); count_down(round_ticks)
       fi
     }
  od
}
