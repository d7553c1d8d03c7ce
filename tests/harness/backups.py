"""Fills a node and backs it up."""


def publish_configs(admin, count, start=0, prefix="dev/shop/default"):
    """{key: (revision, content)}"""
    created = {}
    for number in range(start, start + count):
        address, content = f"{prefix}/{number % 20}", f"content {number} {'x' * (number % 300)}".encode()
        created[address] = admin.publish(address, content)["revision"], content
    return created


def back_up(cli, node, prefix):
    prefix.mkdir(exist_ok=True)
    return cli.json("backup", "create", prefix, "--data-dir", node.data)
