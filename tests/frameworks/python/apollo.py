"""apollo.py META_SERVER KEY DIR: prints the value of greeting five times a second"""

import json
import sys
import time

from pyapollo.client import ApolloClient

meta, key, directory = sys.argv[1:]
client = ApolloClient(
    meta_server_address=meta, app_id="shop", app_secret=key, ip="10.0.0.7", cycle_time=1, cache_file_dir_path=directory
)
while True:
    print("value", json.dumps(client.get_value("greeting")), flush=True)
    time.sleep(0.2)
