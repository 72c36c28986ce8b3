"""Runs a command under a restriction of systemd, by the same kernel feature:  restrict.py SETTING COMMAND…"""
import ctypes
import os
import platform
import struct
import sys

PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, PR_SET_MDWE, SECCOMP_MODE_FILTER = 22, 38, 65, 2
LOAD, JUMP_IF_EQUAL, RETURN, KILL, ALLOW = 0x20, 0x15, 0x06, 0x80000000, 0x7FFF0000
SETPRIORITY = {"x86_64": 141, "aarch64": 140}[platform.machine()]

prctl = ctypes.CDLL(None).prctl
if sys.argv[1] == "MemoryDenyWriteExecute":
    assert prctl(PR_SET_MDWE, 1, 0, 0, 0) == 0, "this needs Linux 6.3"
else:
    steps = [(LOAD, 0, 0, 0), (JUMP_IF_EQUAL, 0, 1, SETPRIORITY), (RETURN, 0, 0, KILL), (RETURN, 0, 0, ALLOW)]
    program = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    assert prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
    assert prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, struct.pack("HP", len(steps), ctypes.addressof(program)), 0, 0) == 0
os.execvpe(sys.argv[2], sys.argv[2:], os.environ | {"INVOCATION_ID": "1"})
