"""Books ten orders under gevent, each while a subprocess starts, and is terminated while it waits."""

from gevent import monkey

monkey.patch_all()

import os  # noqa: E402
import subprocess  # noqa: E402

import gevent  # noqa: E402

import config_center  # noqa: E402

config = config_center.open(os.environ["APPLICATION"], dict)
for number in range(10):
    booking = gevent.spawn(os.write, 1, b"%d\n" % number)
    subprocess.run(["true"])
    booking.join()
subprocess.Popen(f"kill {os.getpid()}", shell=True)
gevent.sleep(600)
