# shellcheck shell=bash
# What docs/operating/README.md waits for.
# shellcheck source=testing/architecture/docs/scenes/waits.sh
. "${BASH_SOURCE[0]%/*}/waits.sh"

wait_for_the_two() { connected https://127.0.0.1:23{79,89}; }
wait_for_the_removal() { caught_up https://127.0.0.1:23{79,89}; }
wait_for_the_learner() { caught_up https://127.0.0.1:23{79,89,99}; }
