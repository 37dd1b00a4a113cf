"""The interpreters in which the blocks of one page run. Each keeps its variables from block to block."""

import ast
import asyncio
import contextlib
import io
import os
import signal
import subprocess
import threading
import time
import traceback
from pathlib import Path

# An unoptimized `conclave dev --sample` needs more than 5 minutes on a busy machine.
BLOCK_TIMEOUT_S = 600
STOP_TIMEOUT_S = 20


class BlockError(Exception):
    """A block failed or timed out. The argument is what it printed."""


class Shell:
    """A `bash -euo pipefail` in its own process group, so that its background processes can be stopped with it."""

    def __init__(self, directory: Path, scratch: Path, environment: dict[str, str]) -> None:
        self.script = scratch / "block.sh"
        self.process = subprocess.Popen(
            ["bash", "-euo", "pipefail"],
            cwd=directory,
            env=environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            errors="replace",
            start_new_session=True,
        )

    def run(self, code: str) -> str:
        """Runs a block and returns what it printed."""
        commands, output = self.process.stdin, self.process.stdout
        if commands is None or output is None:
            raise BlockError("the shell has no pipes")
        end = f"end-{os.urandom(8).hex()}"
        self.script.write_text(code, encoding="utf-8")
        # The shell's exit must end the wait, although its background processes keep the pipe open.
        commands.write(f"trap 'echo; echo {end} failed; on_exit' EXIT\n")
        commands.write(f"source '{self.script}' < /dev/null\necho; echo {end}\n")
        commands.flush()
        timer = threading.Timer(BLOCK_TIMEOUT_S, os.killpg, (self.process.pid, signal.SIGTERM))
        timer.start()
        printed = ""
        try:
            for line in output:
                if line == f"{end}\n":
                    return printed.removesuffix("\n")
                if line.startswith(end):
                    break
                printed += line
        finally:
            timer.cancel()
        raise BlockError(printed)

    def close(self) -> None:
        """Ends the shell and everything that it started."""
        with contextlib.suppress(BrokenPipeError, subprocess.TimeoutExpired):
            if self.process.stdin:
                self.process.stdin.close()
            self.process.wait(BLOCK_TIMEOUT_S)
        deadline = time.monotonic() + STOP_TIMEOUT_S
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGTERM)
            while time.monotonic() < deadline:
                os.killpg(self.process.pid, 0)
                time.sleep(0.05)
            os.killpg(self.process.pid, signal.SIGKILL)


class Python:
    """Runs Python blocks. They may use `await` at the top level, as the pages of asynchronous libraries do."""

    def __init__(self) -> None:
        self.names: dict[str, object] = {"__name__": "__main__"}
        self.runner = asyncio.Runner()

    def run(self, code: str) -> str:
        """Runs a block and returns what it printed."""
        printed = io.StringIO()
        try:
            with contextlib.redirect_stdout(printed):
                result = eval(compile(code, "<page>", "exec", flags=ast.PyCF_ALLOW_TOP_LEVEL_AWAIT), self.names)
                if asyncio.iscoroutine(result):
                    self.runner.run(result)
        except Exception as error:
            raise BlockError(printed.getvalue() + traceback.format_exc()) from error
        return printed.getvalue()

    def close(self) -> None:
        """Closes the event loop."""
        self.runner.close()
