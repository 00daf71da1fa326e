# SPDX-License-Identifier: Apache-2.0
"""Portable builds of Python, such as conda-forge's, have no os.pidfd_open."""

import ctypes
import os

SYS_PIDFD_OPEN = 434  # on every processor


def pidfd_open(pid: int) -> int:
    """A descriptor that becomes readable when the process ends."""
    descriptor = ctypes.CDLL(None, use_errno=True).syscall(SYS_PIDFD_OPEN, pid, 0)
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return int(descriptor)
