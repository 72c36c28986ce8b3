# shellcheck shell=bash
# A new cluster does not start on a backup that has writes, so the release's scene begins with data.
# Delete this file when .ci/release moves.
# shellcheck source=testing/architecture/docs/scenes/backup.sh
. "${BASH_SOURCE[0]%/*}/../scenes/backup.sh"

start_another_cluster() { start_from_the_file; }
