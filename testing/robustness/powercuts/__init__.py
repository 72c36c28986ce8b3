"""The parts of testing/robustness/power-cuts. README.md describes the method."""
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "kit/lib"))
