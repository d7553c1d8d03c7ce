"""spring.py ADDRESS KEY [LABEL]: prints the configuration of shop with the profile eu, and the file nginx.conf"""

import json
import sys

from config.spring import ConfigClient

address, key, *label = sys.argv[1:]
client = ConfigClient(address=address, app_name="shop", profile="eu", **({"label": label[0]} if label else {}))
client.get_config(auth=("key", key))
print(json.dumps([client.config, client.get_file("nginx.conf", auth=("key", key))]))
