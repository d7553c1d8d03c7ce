"""Logins, access keys and the data directory, for tests of permissions."""


def login(client, name, password):
    return client.post("/v1/login", {"username": name, "password": password})


def make_key(admin, application, **kwargs):
    return admin.post("/v1/keys", {"application": application, **kwargs}, expect=201).json()


def read_data_files(node):
    """Names and contents of the files in the data directory, except its socket."""
    return [(path.name, path.read_bytes()) for path in node.data.rglob("*") if path.is_file()]
