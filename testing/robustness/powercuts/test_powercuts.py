"""Tests the parts that need no guest: python3 -m unittest discover -s testing/robustness"""
import random
import tempfile
import unittest
from dataclasses import replace
from pathlib import Path

from .disk import FLUSH, Record
from .history import Acknowledgement, Contents, History, Phase, Puts, Row, digest, value_of, violations
from .planted import SOURCE, edited_source
from .states import BLOCK_BYTES, Cut, cut_positions, cuts, fingerprint, surviving_writes

A, B, C = (Record(n * BLOCK_BYTES, bytes([n]) * BLOCK_BYTES) for n in range(3))
LOG = [A, FLUSH, Record(B.offset, B.data + C.data), FLUSH, A]
PUTS: Puts = {"a": Acknowledgement(2, 10), "unknown": None, "b": Acknowledgement(4, 20)}


class StatesTest(unittest.TestCase):
    def test_flushed_writes_survive_with_any_subset_of_the_next_blocks(self) -> None:
        found = {tuple(surviving_writes(LOG, Cut(3, 0.5, seed))) for seed in range(50)}
        self.assertEqual(found, {(A,), (A, B), (A, C), (A, B, C)})

    def test_a_flush_counts_only_when_it_is_complete(self) -> None:
        self.assertEqual(list(surviving_writes(LOG, Cut(1, 0, 0))), [])
        self.assertEqual(list(surviving_writes(LOG, Cut(2, 0, 0))), [A])

    def test_the_last_cut_of_a_phase_is_not_before_its_end(self) -> None:
        self.assertEqual(cut_positions(LOG, 0, 2), [1, 3])
        self.assertEqual(cut_positions(LOG, 2, 3), [3])
        self.assertEqual(cut_positions(LOG, 2, 4), [3, 5])

    def test_flushes_without_writes_add_no_cuts(self) -> None:
        self.assertEqual(cut_positions([A, FLUSH, FLUSH, FLUSH, B, FLUSH], 0, 5), [1, 5])

    def test_a_seed_repeats_its_cuts(self) -> None:
        self.assertEqual(list(cuts([1, 3], random.Random(7))), list(cuts([1, 3], random.Random(7))))

    def test_only_data_makes_a_state_distinct(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            found = set()
            for name, text in (("db", "1"), ("db-lock", "1"), ("history", "1"), ("db", "2")):
                Path(folder, name).write_text(text)
                found.add(fingerprint(Path(folder)))
        self.assertEqual(len(found), 2)


def row(key: str, revision: int) -> Row:
    return Row(digest(value_of(key)), revision, 1)


class VerdictTest(unittest.TestCase):
    def verdict(self, position: int, next_revision: int, **rows: Row) -> str:
        return "; ".join(violations(PUTS, position, Contents(rows, next_revision)))

    def test_a_put_is_required_from_its_acknowledgement_on(self) -> None:
        self.assertEqual(self.verdict(9, 2), "")
        self.assertIn("lost write: a ", self.verdict(10, 2))

    def test_unacknowledged_puts_may_be_there(self) -> None:
        self.assertEqual(self.verdict(0, 5, a=row("a", 2), unknown=row("unknown", 3), b=row("b", 4)), "")

    def test_wrong_rows_are_found(self) -> None:
        self.assertIn("doubled write", self.verdict(0, 3, a=replace(row("a", 2), version=2)))
        self.assertIn("wrong value", self.verdict(0, 3, a=row("b", 2)))
        self.assertIn("revision 2 instead of 4", self.verdict(0, 3, b=row("b", 2)))
        self.assertIn("never written", self.verdict(0, 3, c=row("c", 2)))

    def test_a_skipped_or_reused_revision_is_found(self) -> None:
        self.assertIn("4 follows revision 2", self.verdict(20, 5, a=row("a", 2), b=row("b", 4)))
        self.assertIn("2 follows revision 2", self.verdict(10, 2, a=row("a", 2)))

    def test_a_saved_history_is_loaded_unchanged(self) -> None:
        history = History([Phase("puts", "alone", 1, 30)], {"alone": PUTS})
        with tempfile.NamedTemporaryFile() as file:
            history.save(Path(file.name))
            self.assertEqual(History.load(Path(file.name)), history)


class PlantedTest(unittest.TestCase):
    def test_the_edit_fits_the_product(self) -> None:
        self.assertNotEqual(edited_source(), SOURCE.read_text())
