import threading
from dataclasses import dataclass

import config_center


@dataclass(frozen=True)
class Shop:
    greeting: str = ""


with config_center.open("prod/shop", Shop) as config:
    config.on_change(lambda shop: print("greeting:", shop.greeting, flush=True))
    threading.Event().wait()  # your program runs here, and reads config.value
