"""A disk for QEMU that logs its writes and flushes, and the format of that log.

A record is an offset of 8 bytes, a length of 4 bytes and the data. A record without data is a flush.
A position is the number of records that the log had at some moment.
"""
import io
import os
import socket
import struct
import threading
from dataclasses import dataclass
from pathlib import Path

RECORD_HEADER = struct.Struct(">QI")

NBD_GREETING = struct.Struct(">8sQQI124x")
NBD_REQUEST = struct.Struct(">4xHHQQI")
NBD_REPLY = struct.Struct(">IIQ")
NBD_OLD_STYLE = 0x420281861253
NBD_REPLY_MAGIC = 0x67446698
NBD_HAS_FLAGS, NBD_SEND_FLUSH = 1, 4
NBD_READ, NBD_WRITE, NBD_DISCONNECT, NBD_FLUSH = range(4)


@dataclass(frozen=True)
class Record:
    offset: int
    data: bytes


FLUSH = Record(0, b"")


def read_log(path: Path) -> list[Record]:
    records = []
    with path.open("rb") as log:
        while header := log.read(RECORD_HEADER.size):
            offset, length = RECORD_HEADER.unpack(header)
            records.append(Record(offset, log.read(length)))
    return records


class RecordingDisk:
    """Serves `image` to one NBD client. It offers no other way to make data durable than a flush."""

    def __init__(self, image: Path, log: Path, address: Path) -> None:
        self.image, self.log, self.address = image, log, address
        self.position = 0  # Only the serving thread changes it.
        self.listener = socket.create_server(str(address), family=socket.AF_UNIX)
        threading.Thread(target=self.serve, daemon=True).start()

    def qemu_options(self) -> list[str]:
        drive = f"file=nbd+unix:///?socket={self.address},format=raw,if=none,id=recorded,cache=writeback"
        return ["-drive", drive, "-device", "virtio-blk-pci,drive=recorded"]

    def serve(self) -> None:
        with self.listener:
            client, _ = self.listener.accept()
        with client, client.makefile("rb") as requests, self.image.open("r+b") as image, self.log.open("wb") as log:
            size = self.image.stat().st_size
            client.sendall(NBD_GREETING.pack(b"NBDMAGIC", NBD_OLD_STYLE, size, NBD_HAS_FLAGS | NBD_SEND_FLUSH))
            while request := requests.read(NBD_REQUEST.size):
                flags, command, handle, offset, length = NBD_REQUEST.unpack(request)
                reply = NBD_REPLY.pack(NBD_REPLY_MAGIC, 0, handle)
                if command == NBD_READ:
                    reply += os.pread(image.fileno(), length, offset)
                elif command == NBD_WRITE and not flags:
                    data = requests.read(length)
                    os.pwrite(image.fileno(), data, offset)
                    self.append(log, Record(offset, data))
                elif command == NBD_FLUSH:
                    self.append(log, FLUSH)
                elif command == NBD_DISCONNECT:
                    return
                else:
                    raise ValueError(f"NBD command {command} with flags {flags} was not offered")
                client.sendall(reply)

    def append(self, log: io.BufferedWriter, record: Record) -> None:
        """It runs before the reply, so the position counts each flush that the guest has seen complete."""
        log.write(RECORD_HEADER.pack(record.offset, len(record.data)) + record.data)
        log.flush()
        self.position += 1
