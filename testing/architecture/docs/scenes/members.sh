# shellcheck shell=bash
# What docs/operating/members.md waits for.
# shellcheck source=testing/architecture/docs/scenes/waits.sh
. "${BASH_SOURCE[0]%/*}/waits.sh"

wait_for_the_voters() { connected http://127.0.0.1:23{79,89,99}; }
wait_for_the_learner() { caught_up http://127.0.0.1:{2379,2389,2399,2409}; }
wait_for_all_four() { connected http://127.0.0.1:{2379,2389,2399,2409}; }
