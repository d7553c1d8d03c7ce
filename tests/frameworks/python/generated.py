"""The commands of test_generated_clients.py, with the package that openapi-python-client has generated."""

import io
import sys

from center_api import AuthenticatedClient, models
from center_api.api.configs import publish_config, read_config
from center_api.api.moving import export_application, import_application
from center_api.api.watching import watch
from center_api.types import File

url, token, command, name = sys.argv[1:]
client = AuthenticatedClient(url, token)


def read_stdin():
    return File(io.BytesIO(sys.stdin.buffer.read()))


if command == "publish":
    result = publish_config.sync("prod", "shop", "default", name, client=client, body=read_stdin()).sha256
elif command == "read":
    read = read_config.sync("prod", "shop", "default", name, client=client)
    result = read.error.code.value if isinstance(read, models.Error) else read
elif command == "watch":
    request = models.WatchRequest.from_dict({"wait": "2m", "items": [{"address": f"prod/shop/default/{name}"}]})
    result = watch.sync(client=client, body=request).changes[0].sha256
elif command == "import":
    result = str(len(import_application.sync("prod", name, client=client, body=read_stdin()).published))
else:
    result = export_application.sync("prod", name, client=client).payload.read()
sys.stdout.buffer.write(result.encode() if isinstance(result, str) else result)
