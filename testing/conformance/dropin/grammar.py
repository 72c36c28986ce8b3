"""Generates command lines of etcdctl and etcdutl, a third of them with a mistake.

Each address is that of the test's own member, and each path is in its working directory. Mistakes
never change an address or part it from its flag, and no line asks for DNS discovery."""
import itertools
import random
import shlex
from dataclasses import dataclass, field

from sandbox import URL

FILES = "saved.db|saved.db|saved.db|absent|empty|text|folder"
# Words, arguments and flags. A bar separates alternatives, and a flag without values is a switch.
# Arguments from `--` on stay at the end of the line.
COMMANDS = {
    "etcdctl": [
        ("get", "k|k|get|none", "prefix keys-only print-value-only from-key count-only consistency=s|l limit=1|0x2"),
        ("get", "a z", "order=ASCEND|descend sort-by=KEY|value limit=1|-1 rev=0|9999999"),
        ("put", "k|new|put 'v|a b|\"q\"|@text|-|=|'", "prev-kv lease=0|7b|99 ignore-lease"),
        ("put", "k", "ignore-value prev-kv"),
        ("del", "k|none", "prefix prev-kv from-key"),
        ("txn", "", "interactive"),
        ("lease list", "", ""),
        ("lease revoke", "7b|99|zz", ""),
        ("lease keep-alive", "7b|99 --once", ""),
        ("lease timetolive", "7b|99", "keys"),
        ("member list", "", "consistency=s|l"),
        ("member promote", "99|zz", ""),
        ("alarm list", "", ""),
        ("auth status", "", ""),
        ("endpoint hashkv", "", "cluster rev=0"),
        ("endpoint health", "", "cluster"),
        ("endpoint status", "", "cluster"),
        ("defrag", "", "cluster"),
        ("watch", "past --rev=1 -- false|absent|./text", "prefix prev-kv progress-notify"),
        ("lock", "l -- true|true|false|absent|./absent|./text argument", "ttl=600|0x300"),
        ("compaction", "9999999|x", "physical"),
        ("user add", "app|old|app:pw", "no-password new-user-password=pw|list|--hex interactive"),
        ("user get", "old|none", "detail"),
        ("user delete", "old|none", ""),
        ("user list", "", ""),
        ("role add", "app|old", ""),
        ("role get", "old|none", ""),
        ("snapshot save", "new.db|empty|absent/new.db", ""),
        ("snapshot restore", "saved.db", "data-dir=new name=default"),
        ("version", "", ""),
    ],
    "etcdutl": [
        ("snapshot status", FILES, ""),
        ("snapshot restore", FILES, "data-dir=new|folder|text name=default|x skip-hash-check initial-cluster-token=t|status"),
        ("hashkv", FILES, "rev=0|2|99"),
        ("defrag", "", "data-dir=absent"),
        ("version", "", ""),
    ],
}
# These end only when their output is a closed pipe.
ENDLESS = [("watch", "past --rev=1", "prefix prev-kv"), ("lease keep-alive", "7b", ""), ("lock", "l", "ttl=600"), ("elect", "e v", "")]
SWITCHES = {"--" + flag for commands in COMMANDS.values() for *_, flags in commands for flag in flags.split() if "=" not in flag}
GLOBAL_FLAGS = {
    "etcdctl": "write-out=simple|json|fields|table hex command-timeout=30s|1m dial-timeout=30s keepalive-time=30s|0 "
               "max-request-bytes=0|99999|4294967296 max-recv-bytes=0|9999999999 insecure-discovery user=old:pw|old password=pw",
    "etcdutl": "write-out=simple|json|fields|table timeout=30s",
}
ENDPOINTS = [URL, "127.0.0.1:2379", ":2379", "http://:2379", f"{URL}/", f"{URL},", f"{URL}, {URL}", f'"{URL}","{URL}"', f'"{URL}', ""]
BAD_VALUES = ["", "x", "1.5", "--", "99999999999999999999"]
INPUTS = ["", "pw", "pw\npw\n", " pw\r\npw", "\nput k txn\n\n\n"]
LETTERS = {"write-out": "w"}
PIPES = ("pipe", "pipe", "pipe")
STREAMS = ["pipe", "terminal", "closed pipe", "full device"]
# A line with other streams than pipes needs a JVM of its own, so only one in this many has them.
STREAMS_EVERY = 25


@dataclass
class Line:
    program: str
    arguments: list[str] = field(default_factory=list)
    variables: dict[str, str] = field(default_factory=dict)
    stdin: str = ""
    streams: tuple[str, ...] = PIPES
    command: str = ""  # before any mistake

    def __str__(self) -> str:
        variables = [f"{name}={value}" for name, value in self.variables.items()]
        return f"{shlex.join([*variables, self.program, *self.arguments])} <<<{self.stdin!r} ({', '.join(self.streams)})"


def mistype(word: str, rng: random.Random) -> str:
    at = rng.randrange(1, len(word) - 1)
    return rng.choice([word[:at] + word[at + 1:], word[:at] + word[at + 1] + word[at] + word[at + 2:], word + "s", word.upper()])


def pick_flags(choices: str, rng: random.Random) -> list[tuple[str, str | None]]:
    picked = [flag.partition("=") for flag in rng.choices(choices.split(), k=rng.randrange(3))] if choices else []
    return [(name, rng.choice(values.split("|")) if values else None) for name, _, values in picked]


def spell(name: str, value: str | None, rng: random.Random) -> list[str]:
    if value is None:
        return ["--" + name + rng.choice(["", "", "", "=true", "=0", "=T"])]
    forms = [[f"--{name}={value}"], [f"--{name}", value]]
    if name in LETTERS and value:
        short = "-" + LETTERS[name]
        forms += [[short, value], [short + value], [f"{short}={value}"]]
    return rng.choice(forms)


def pick_streams(seed: int) -> tuple[str, ...]:
    """Goes through all 64 combinations in a shuffled order."""
    if seed % STREAMS_EVERY:
        return PIPES
    combinations = list(itertools.product(STREAMS, repeat=3))
    random.Random(0).shuffle(combinations)
    return combinations[seed // STREAMS_EVERY % len(combinations)]


def generate(seed: int) -> Line:
    rng = random.Random(seed)
    line = Line("etcdutl" if rng.random() < 0.15 else "etcdctl", stdin=rng.choice(INPUTS), streams=pick_streams(seed))
    is_endless = line.program == "etcdctl" and line.streams[1] == "closed pipe" and rng.random() < 0.5
    name, positional, own = rng.choice(ENDLESS if is_endless else COMMANDS[line.program])
    line.command = name
    words = [word[:-1] if rng.random() < 0.1 else word for word in name.split()]
    arguments = [rng.choice(each.split("|")) for each in shlex.split(positional)]
    flags, shared, last = pick_flags(own, rng), pick_flags(GLOBAL_FLAGS[line.program], rng), []
    endpoints = rng.choices(ENDPOINTS, k=rng.choice([0, 0, 1, 1, 1, 2]))
    match rng.randrange(30):
        case 0 | 1:
            at = rng.randrange(len(words))
            words[at] = mistype(name.split()[at], rng)
        case 2 if flags:
            flags[0] = (mistype(flags[0][0], rng), flags[0][1])
        case 3 if flags:
            flags[0] = (flags[0][0], rng.choice(BAD_VALUES))
        case 4 if shared:
            shared[0] = (shared[0][0], rng.choice(BAD_VALUES))
        case 5:
            arguments = arguments[1:]
        case 6:
            last = [rng.choice(["extra", "--", "-w", "--write-out", "-x", "-hex", "---hex", "--=", "-1"])]
        case 7:
            words, arguments = words[:-1], []
        case 8:
            endpoints = [URL]
            file = rng.choice(["absent", "empty", "text", "folder", ""])
            shared += [(flag, file) for flag in rng.choice([["cacert"], ["cert"], ["cert", "key"]])]
        case 9:
            line.variables[rng.choice(["ETCDCTL_CA_FILE", "ETCDCTL_PREFIX"])] = "1"
    if "--" in arguments:
        at = arguments.index("--")
        arguments, last = arguments[:at], arguments[at:] + last
    if line.program == "etcdctl" and line.streams != PIPES:
        # A new JVM on a busy machine can miss the default timeouts.
        added = {"command-timeout": "1m", "dial-timeout": "1m"}
        if line.streams[0] != "pipe" and rng.random() < (0.7 if line.streams[0] == "terminal" else 0.2):
            added["user"] = "old"
        shared += [flag for flag in added.items() if flag[0] not in dict(shared)]
    if line.program == "etcdctl":
        shared += [("endpoints", each) for each in endpoints]
    for flag, value in shared:
        if line.program == "etcdctl" and rng.random() < 0.2:
            line.variables["ETCDCTL_" + flag.upper().replace("-", "_")] = "true" if value is None else value
        else:
            flags.append((flag, value))
    parts = [[word] for word in words + arguments]
    for flag, value in flags:
        parts.insert(rng.randint(0, len(parts)), spell(flag, value, rng))
    line.arguments = [word for part in parts for word in part] + last
    return line
