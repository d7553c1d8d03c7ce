import pickle
import sys
from dataclasses import dataclass

import pytest

from config_center import Fake, RefusedError


@dataclass
class Shop:
    size: int = 1


def test_listeners_get_accepted_values_until_they_are_removed():
    fake = Fake(Shop, check=lambda shop: shop.size > 0)
    everything, changes = [], []
    fake.on_change(everything.append)
    remove = fake.on_change(changes.append)
    fake.set({"size": 2})
    with pytest.raises(RefusedError):
        fake.set({"size": 0})
    assert (fake.value, fake.snapshot.revision) == (Shop(2), 2)
    remove()
    remove()
    fake.set({"size": 3})
    fake.close()
    fake.set({"size": 4})
    assert (everything, changes, fake.value) == ([Shop(1), Shop(2), Shop(3)], [Shop(1), Shop(2)], Shop(3))
    fake.on_change(changes.append)  # also after close
    assert changes[-1] == Shop(3)


def test_a_listener_that_fails_refuses_and_those_that_got_the_value_get_the_old_one(caplog):
    def resize(shop):
        own.append(shop.size)
        if shop.size == 2:
            sys.exit("hunter2")

    fake, earlier, own, later = Fake(Shop), [], [], []
    for listener in (lambda shop: earlier.append(shop.size), resize, lambda shop: later.append(shop.size)):
        fake.on_change(listener)
    with pytest.raises(RefusedError, match=r"listener \S+resize raised SystemExit\. "):
        fake.set({"size": 2})
    assert (fake.value, earlier, own, later) == (Shop(1), [1, 2, 1], [1, 2, 1], [1])
    assert "hunter2" in caplog.text


def test_a_reason_is_cut_between_characters():
    def check(shop):
        raise ValueError("a" + "中" * 100)

    with pytest.raises(RefusedError) as refused:
        Fake(Shop, check=check)
    assert pickle.loads(pickle.dumps(refused.value)).reason == "a" + "中" * 99


def test_coroutine_functions_are_not_ignored_silently():
    async def callback(shop):
        pass

    with pytest.raises(TypeError):
        Fake(Shop, check=callback)
    with pytest.raises(TypeError):
        Fake(Shop).on_change(callback)


def test_a_snapshot_does_not_print_its_value():
    assert "1234" not in repr(Fake(Shop, {"size": 1234}).snapshot)
