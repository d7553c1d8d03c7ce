"""Seeded documents in each format: in an ordinary shape, and in shapes that are awkward for parsers, editors or diffs."""

import dataclasses
import string

EDITED_SHARE = 50  # an edit changes one of this many items


@dataclasses.dataclass(frozen=True)
class Shape:
    """A document is `head`, then items with `separator` between them, then `tail`.

    `item` and `key` are templates with $name, $index, $word and $value. `key` is the key of an item's value, if it has one."""

    format: str
    name: str
    item: str
    key: str | None
    head: str = ""
    separator: str = ""
    tail: str = ""

    @property
    def is_ordinary(self):
        return self.name == "ordinary"

    @property
    def is_merged(self):
        """Whether programs get it merged with other configs, and schemas apply to it."""
        return self.format not in ("xml", "text")

    def __str__(self):
        return self.format if self.is_ordinary else f"{self.format}, {self.name}"


_DEPTH = 30
_YAML = "# About $word\n$name:\n  label: $word\n  enabled: true\n  pool:\n    size: $value\n    idle: 30s\n  tags: [a, $word]\n"
_JSON = '{"label":"$word","enabled":true,"pool":{"size":$value,"idle":"30s"},"tags":["a","$word"]}'
_XML = '<$name label="$word"><enabled>true</enabled><pool><size>$value</size><idle>30s</idle></pool></$name>'

SHAPES = [
    Shape(
        "yaml",
        "ordinary",
        _YAML,
        "$name.pool.size",
    ),
    Shape("yaml", "one wide map", "  $name: $value\n", "limits.$name", head="limits:\n"),
    Shape(
        "yaml",
        "one long list",
        "  - name: $name\n    label: $word\n    size: $value\n",
        "routes[$index].size",
        head="routes:\n",
    ),
    Shape("yaml", "in one line", "$name: {label: $word, size: $value}", "$name.size", "{", ", ", "}\n"),
    Shape(
        "yaml",
        "merge keys",
        "$name:\n  <<: *defaults\n  label: $word\n  size: $value\n",
        "$name.size",
        head="defaults: &defaults\n  enabled: true\n  idle: 30s\n",
    ),
    Shape("yaml", "many documents", _YAML, None, separator="---\n"),
    Shape("yaml", "one long value", "  echo $name $word $value\n", None, head="script: |\n"),
    Shape(
        "json",
        "ordinary",
        '  "$name": {\n    "label": "$word",\n    "enabled": true,\n    "pool": {\n      "size": $value,\n'
        '      "idle": "30s"\n    },\n    "tags": ["a", "$word"]\n  }',
        "$name.pool.size",
        "{\n",
        ",\n",
        "\n}\n",
    ),
    Shape("json", "in one line", f'"$name":{_JSON}', "$name.pool.size", "{", ",", "}"),
    Shape("json", "a list of values", '  "$word-$value"', None, '{"tags": [\n', ",\n", "\n]}\n"),
    Shape(
        "json",
        "deep, with comments",
        '// About $word\n"$name": ' + '{"in": ' * _DEPTH + "$value" + "}" * _DEPTH + ",\n",
        "$name" + ".in" * _DEPTH,
        head="{\n",
        tail="}\n",
    ),
    Shape(
        "toml",
        "ordinary",
        '# About $word\n[$name]\nlabel = "$word"\nenabled = true\nsize = $value\nidle = "30s"\ntags = ["a", "$word"]\n\n',
        "$name.size",
    ),
    Shape(
        "toml",
        "an array of tables",
        '[[routes]]\nname = "$name"\nlabel = "$word"\nenabled = true\nsize = $value\nidle = "30s"\n\n',
        "routes[$index].size",
    ),
    Shape(
        "properties",
        "ordinary",
        "# About $word\n$name.label=$word\n$name.enabled=true\n$name.pool.size=$value\n",
        "$name.pool.size",
    ),
    Shape(
        "properties",
        "a list, with escapes and CRLF",
        "routes[$index].name=$name\r\nroutes[$index].label=\\u4f60\\u597d \\\r\n  $word\r\nroutes[$index].size=$value\r\n",
        "routes[$index].size",
    ),
    Shape("env", "ordinary", '# About $word\n${name}_LABEL="$word"\n${name}_SIZE=$value\n', "${name}_SIZE"),
    Shape(
        "env",
        "references",
        "${name}_SIZE=$value\n${name}_LABEL=$${ROOT}/$${${name}_SIZE}\n",
        "${name}_SIZE",
        head="ROOT=shop\n",
    ),
    Shape("xml", "ordinary", f"  {_XML}\n", None, head="<config>\n", tail="</config>\n"),
    Shape(
        "xml",
        "equal tags in one line",
        '<route name="$name"><size>$value</size></route>',
        None,
        head="<config>",
        tail="</config>",
    ),
    Shape("text", "ordinary", "location /$name {\n  root /srv/$word;\n  limit_rate $value;\n}\n", None),
]
YAML = SHAPES[0]


def make_word(random, length=8):
    """Without vowels, so that it is never one of the words that mark a secret or an address."""
    return "".join(random.choices("bcfgjkmnqvxz", k=length))


class Document:
    """An immutable text in a shape. `latest_value` is a value that only it and its edits have."""

    def __init__(self, shape, random, fields, items):
        self.shape, self._random, self._fields, self._items = shape, random, fields, items
        self.text = shape.head + shape.separator.join(items) + shape.tail
        self.latest_value = fields[-1]["value"]

    @classmethod
    def generate(cls, shape, random, size_bytes):
        def make_fields(index):
            name = f"{make_word(random, 4)}{index:06}"
            return {"name": name, "index": index, "word": make_word(random), "value": cls._make_value(random)}

        render = string.Template(shape.item).substitute
        count = max(1, size_bytes // len(render(make_fields(9999)) + shape.separator))
        fields = [make_fields(index) for index in range(count)]
        return cls(shape, random, fields, list(map(render, fields)))

    def __len__(self):
        return len(self._items)

    @staticmethod
    def _make_value(random):
        return str(random.randrange(10**7, 10**8))

    def _indexes(self, part):
        return range(part % len(self._items), len(self._items), EDITED_SHARE)

    def edit(self, part=0):
        """A copy in which 2% of the items have a new value. Each `part` names other items."""
        fields, items, render = list(self._fields), list(self._items), string.Template(self.shape.item).substitute
        for index in self._indexes(part):
            fields[index] = fields[index] | {"value": self._make_value(self._random)}
            items[index] = render(fields[index])
        edited = Document(self.shape, self._random, fields, items)
        edited.latest_value = fields[self._indexes(part)[0]]["value"]
        return edited

    def entries(self, part=0):
        """{key: value} of the items that edit(part) changes."""
        render = string.Template(self.shape.key).substitute
        return {render(self._fields[index]): self._fields[index]["value"] for index in self._indexes(part)}
