"""Runs `conclave import` in a terminal: its question, its progress bar and Ctrl-C.

terminal.py BINARY DIRECTORY, with the variables of an empty account.
"""

import os
import pty
import select
import sys
from pathlib import Path

CTRL_C = "\x03"
SILENCE_SECONDS = 60


def converse(command: str, replies: list[tuple[str, str]], code: int, says: list[str]) -> None:
    """Runs a shell command, types each reply when its cue has appeared, and checks the output and the exit code."""
    process, terminal = pty.fork()
    if process == 0:
        os.execvp("bash", ["bash", "-c", command])
    shown = b""
    while select.select([terminal], [], [], SILENCE_SECONDS)[0]:
        try:
            shown += os.read(terminal, 4096)
        except OSError:  # The command has ended.
            break
        if replies and replies[0][0].encode() in shown:
            os.write(terminal, replies.pop(0)[1].encode())
    os.close(terminal)
    ended = os.waitstatus_to_exitcode(os.waitpid(process, 0)[1])
    text = shown.decode()
    if ended != code or replies or not all(part in text for part in says):
        sys.exit(f"FAILED: {command} ended with {ended}; expected {code} and {says}:\n{text}")


def main(binary: str, directory: str) -> None:
    os.environ.update(BIN=str(Path(binary).resolve()), TERM="xterm")
    os.chdir(directory)
    Path("two.csv").write_text("email\nmara@example.com\ntomas@example.com\n")
    # Each plain password takes a hash, so this import lasts.
    Path("slow.csv").write_text("email,password_hash\n" + "".join(f"u{n}@example.com,secret-{n}\n" for n in range(5000)))

    ask = 'exec "$BIN" import two.csv'
    converse(ask, [("[y/N]", "\n")], 1, ["2 to create", "nothing was imported"])
    converse(ask, [("[y/N]", CTRL_C)], 1, ["2 to create", "interrupted"])
    converse('cat two.csv | "$BIN" import -', [("[y/N]", "y\n")], 0, ["2 to create", "2 created"])
    slow = 'exec "$BIN" import slow.csv --plain-passwords --yes'
    converse(slow, [("Importing [", CTRL_C)], 1, ["of 5,000", "stopped on request"])
    converse('exec "$BIN" export --out - --with-passwords', [], 2, ["not for a terminal"])
    print("in a terminal, the import asks, shows its progress, and stops at Ctrl-C")


if __name__ == "__main__":
    main(*sys.argv[1:])
