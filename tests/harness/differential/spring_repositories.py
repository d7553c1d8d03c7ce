"""Random configuration repositories of Spring Cloud Config, and requests for them.

They do not contain the differences that docs/users/spring.md lists; test_spring.py has an example for each of those."""

import json

APPLICATIONS = ["shop", "order-api"]
PROFILES = ["default", "dev", "prod", "eu", "db", "mq"]
IMPORTED = ["common", "pool", "lib/log", "lib/base"]
PLAIN_FILES = ["nginx.conf", "logback.xml", "ssl/ca.txt", "v1.0/hosts"]
BRANCH = "north"

# As written in YAML.
SCALARS = [
    *"0 7 -12 +3 010 0x1F 0b101 1_000 12:30:45 2147483648 12345678901234567890 0o17 09".split(),
    *"0.5 1.10 -.5 1e3 6.02e+23 1.5e-7 -0.0 3. 1.2.3".split(),
    *"true False yes NO on Off y n ~ null 2026-01-02 2026-01-02T03:04:05Z".split(),
    *"'7' \"false\" '010' '' '1.10' 'null' text 你好 jdbc:mysql://db/a?b=1&c".split(),
    *["!!str 5", "!!float 5", "two words", "'a: b'", "' padded '", "'#1'", r'"say \"a\\b\""', r'"two\nlines"', ""],
]
TEXTS = ["7", "false", "010", "1.10", "", "text", "two words", "a=b:c", r"\u4f60\u597d", r"a\\b", "end "]
# Placeholders refer to these keys.
REFERRED = {"host": ["db1", "db2", "h-${zone:west}"], "port": ["80", "5432"], "zone": ["east", "port"]}
PLACEHOLDERS = [
    "${host}",
    "${port}",
    "http://${host:localhost}:${port:8080}/x",
    "${UNSET}",
    "${UNSET:}x",
    "${UNSET:true}",
    "${UNSET:http://a:1}",
    "${UNSET:${host}}",
    "${UNSET:${OTHER:last}}",
    "${host:${UNSET}}",
    "${${zone:host}:none}",
    "${UNSET:x{a}}",
    "x$ {host}",
    "$host {port}",
    r"\${host}",
]
SCALAR_KEYS = ["name", "server.timeout", "server.ssl.enabled", "db.pool.size", "db.userName", "feature-x", "a_b"]


class Repository:
    """`branches`: {label: {file name: content}}."""

    def __init__(self, random):
        self.random = random
        # Spring's server cannot merge a list with a single value, so a repository has one notation.
        self.names_as_lists = random.random() < 0.5
        self.has_errors = random.random() < 0.1
        main = {}
        for stem in ["application", *APPLICATIONS]:
            for ending, share in [(".yml", 0.75), (".properties", 0.25), (".yaml", 0.1)]:
                self._add_files(main, stem, ending, share)
        for stem in IMPORTED:
            self._add_files(main, stem, self._extension(stem), 0.7)
        for name in PLAIN_FILES:
            stem, point, ending = name.rpartition(".") if "." in name.rpartition("/")[2] else (name, "", "")
            for suffix in ["", *(f"-{profile}" for profile in PROFILES)]:
                if random.random() < (0.25 if suffix else 0.7):
                    main[stem + suffix + point + ending] = self._plain_text(name + suffix)
        changed = {}
        self._add_files(changed, random.choice(["application", *APPLICATIONS]), ".yml", 1)
        self.branches = {"main": main, BRANCH: main | changed}

    def request(self):
        """(path, Accept)"""
        random = self.random
        names = ",".join(
            random.choices([*APPLICATIONS * 4, "application", "unknown"], k=random.choice([1, 1, 1, 2, 3]))
        )
        profiles = ",".join(random.choices([*PROFILES, "other"], k=random.choice([1, 1, 2, 3, 4])))
        label = random.choice(["", "", "/main", f"/{BRANCH}"])
        resolve = random.choice(
            ["", "", "", "resolvePlaceholders=" + random.choice(["false", "true", "0", "OFF", "x"])]
        )
        # Spring's server refuses plain files of an application with a mistake, even if they need no keys.
        kind = random.uniform(0, 0.85 if self.has_errors else 1)
        if kind < 0.5:
            accept = random.choice(["application/json", "application/vnd.spring-cloud.config-server.v2+json"])
            return f"/{names}/{profiles}{label}", accept
        if kind < 0.85:
            ending = random.choice(["yml", "yaml", "json", "properties"])
            return f"{label}/{names}-{profiles}.{ending}?{resolve}", "*/*"
        file = random.choice(PLAIN_FILES)
        if not label and "/" in file:
            label = "/main"
        accept = random.choice(["*/*", "text/plain", "application/octet-stream"])
        if accept == "application/octet-stream":
            resolve = ""
        return f"/{names}/{profiles}{label}/{file}?{resolve}{'' if label else '&useDefaultLabel'}", accept

    # --- files ---

    @staticmethod
    def _extension(imported):
        return ".properties" if imported == "pool" else ".yml"

    def _add_files(self, files, stem, ending, share):
        for suffix in ["", *(f"-{profile}" for profile in PROFILES)]:
            if self.random.random() < (share / 3 if suffix else share):
                count = self.random.choice([1, 1, 1, 2, 3, 4])
                documents = [self._document(stem, ending, bool(suffix), number) for number in range(count)]
                write, separator = (_properties, "#---\n") if ending == ".properties" else (self._yaml, "---\n")
                files[stem + suffix + ending] = separator.join(map(write, documents))

    def _plain_text(self, name):
        return f"<a>{name} 你好 {' '.join(self.random.sample(PLACEHOLDERS[:-3], 2))} {PLACEHOLDERS[-1]}</a>\n"

    def _document(self, stem, ending, for_profile, number):
        """{key: a value as written, or a list of such values or of maps}"""
        random = self.random
        is_yaml = ending != ".properties"

        def text(value):
            return json.dumps(value) if is_yaml else value.replace("\\", "\\\\")

        def value():
            return random.choice(SCALARS if is_yaml else TEXTS)

        def names(items):
            return list(map(text, items)) if self.names_as_lists else text(random.choice([",", ", "]).join(items))

        keys = {"from": text(f"{stem} {random.randrange(10**6)}")}
        keys |= {key: value() for key in random.sample(SCALAR_KEYS, random.randrange(4))}
        keys |= {key: random.choice(values) for key, values in REFERRED.items() if random.random() < 0.15}
        if random.random() < 0.3:
            keys[random.choice(["url", "db.url"])] = text(random.choice(PLACEHOLDERS))
        if random.random() < 0.3:
            keys["server.hosts"] = [value() for _ in range(random.randint(1, 3))]
        if random.random() < 0.15:
            keys["routes"] = [{"id": value(), random.choice("ab"): value()} for _ in range(random.randint(1, 3))]
        if is_yaml and random.random() < 0.1:
            keys[random.choice(["no-items", "no-keys"])] = "[]"
        conditional = random.random() < (0.7 if number else 0.1)
        if conditional:
            keys["spring.config.activate.on-profile"] = names([self._expression() for _ in range(random.randint(1, 2))])
        if random.random() < 0.15 and (not (conditional or for_profile) or self._should_inject_error()):
            keys["spring.profiles.include"] = names(random.sample([*PROFILES, "${EXTRA:mq}"], random.randint(1, 2)))
        if random.random() < 0.2:
            keys[f"spring.profiles.group.{random.choice(PROFILES)}"] = names(random.sample(PROFILES, 2))
        if random.random() < 0.05 and not for_profile and stem not in IMPORTED:
            keys["spring.profiles.active"] = text(random.choice(PROFILES))
        if random.random() < 0.2:
            keys["spring.config.import"] = names([self._import(stem) for _ in range(random.randint(1, 2))])
        return keys

    def _should_inject_error(self):
        return self.has_errors and self.random.random() < 0.1

    def _expression(self, depth=0):
        random = self.random
        if self._should_inject_error():
            return "dev & eu | prod"
        if depth == 2 or random.random() < 0.6:
            return random.choice(["", "", "!"]) + random.choice(PROFILES)
        operands = [self._expression(depth + 1) for _ in range(random.randint(2, 3))]
        joined = random.choice([" & ", " | ", "|"]).join(operands)
        return random.choice(["(", "!("]) + joined + ")" if depth or random.random() < 0.2 else joined

    def _import(self, importer):
        random = self.random
        if self._should_inject_error():
            return "notes.txt"
        if random.random() < 0.15:
            return random.choice(["missing.yml", "optional:missing.yml", "classpath:x.yml", "optional:file:./x.yml"])
        stem = random.choice(IMPORTED)
        name = stem + self._extension(stem)
        if "/" in importer:
            name = name.removeprefix("lib/") if "/" in name else "../" + name
        return random.choice(["", "", "optional:"]) + name

    def _yaml(self, keys):
        """Writes keys with dots as they are, or nested."""
        tree = {}
        for key, value in keys.items():
            *parents, last = key.split(".") if self.random.random() < 0.7 else [key]
            at = tree
            for parent in parents:
                at = at.setdefault(parent, {})
            at[last] = value
        return "".join(_yaml_lines(tree, ""))


def _yaml_lines(node, indent):
    for head, value in ((f"{k}:", v) for k, v in node.items()) if isinstance(node, dict) else (("-", v) for v in node):
        if isinstance(value, str):
            yield f"{indent}{head} {value}".rstrip() + "\n"
        else:
            yield f"{indent}{head}\n"
            yield from _yaml_lines(value, indent + "  ")


def _properties(node, path=""):
    if isinstance(node, str):
        return f"{path}={node}\n"
    if isinstance(node, list):
        return "".join(_properties(item, f"{path}[{index}]") for index, item in enumerate(node))
    return "".join(_properties(value, f"{path}.{key}" if path else key) for key, value in node.items())
