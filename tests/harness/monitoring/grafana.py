"""The schema of Grafana's dashboards, as far as ours use it. It is based on Grafana's definitions (the kind of
dashboards, and the options of each type of panel), and additionally rejects unknown members."""

import jsonschema


def one_of(*values):
    return {"enum": list(values)}


def list_of(item_schema, min_items=0):
    return {"type": "array", "items": item_schema, "minItems": min_items}


def object_schema(required, extra=None):
    """An object with these members, of which the first must be there."""
    return {
        "type": "object",
        "properties": {**required, **(extra or {})},
        "required": list(required),
        "additionalProperties": False,
    }


TEXT, NUMBER, BOOLEAN = {"type": "string"}, {"type": "number"}, {"type": "boolean"}
WORD = {"type": "string", "minLength": 1}
INTERVAL = {"type": "string", "pattern": "^[1-9][0-9]*(ms|[smhdwMy])$"}
SOURCE = object_schema({"type": TEXT, "uid": WORD})
ON_GRID = {"type": "integer", "minimum": 0}
GRID = object_schema(
    {
        "h": {"type": "integer", "minimum": 1},
        "w": {"type": "integer", "minimum": 1, "maximum": 24},
        "x": {**ON_GRID, "maximum": 23},
        "y": ON_GRID,
    }
)

THRESHOLDS = object_schema(
    {
        "mode": one_of("absolute", "percentage"),
        "steps": list_of(object_schema({"color": WORD, "value": {"type": ["number", "null"]}}), 1),
    }
)
COLOR = object_schema(
    {"mode": one_of("thresholds", "palette-classic", "fixed", "continuous-GrYlRd")}, {"fixedColor": WORD}
)
FIELDS = {
    "unit": WORD,
    "min": NUMBER,
    "max": NUMBER,
    "decimals": NUMBER,
    "thresholds": THRESHOLDS,
    "color": COLOR,
    "noValue": TEXT,
    "mappings": list_of(
        object_schema(
            {
                "type": {"const": "special"},
                "options": object_schema(
                    {"match": one_of("null", "nan", "null+nan"), "result": object_schema({"text": WORD, "color": WORD})}
                ),
            }
        )
    ),
}
OVERRIDES = list_of(
    object_schema(
        {
            "matcher": object_schema({"id": WORD}, {"options": {}}),
            "properties": list_of(object_schema({"id": WORD}, {"value": {}})),
        }
    )
)
TARGET = object_schema(
    {"refId": {"type": "string", "pattern": "^[A-Z]$"}, "expr": WORD, "datasource": SOURCE},
    {
        "legendFormat": TEXT,
        "editorMode": one_of("code", "builder"),
        "format": one_of("time_series", "table", "heatmap"),
        "instant": BOOLEAN,
        "range": BOOLEAN,
        "interval": TEXT,
    },
)

LEGEND = object_schema(
    {
        "displayMode": one_of("list", "table", "hidden"),
        "placement": one_of("bottom", "right"),
        "showLegend": BOOLEAN,
        "calcs": list_of(TEXT),
    }
)
TOOLTIP = object_schema({"mode": one_of("single", "multi", "none"), "sort": one_of("asc", "desc", "none")})
LINES = object_schema(
    {},
    {
        "drawStyle": one_of("line", "bars", "points"),
        "lineWidth": NUMBER,
        "fillOpacity": NUMBER,
        "spanNulls": {"type": ["boolean", "number"]},
        "showPoints": one_of("auto", "never", "always"),
        "lineInterpolation": one_of("linear", "smooth", "stepBefore", "stepAfter"),
        "stacking": object_schema({}, {"mode": one_of("none", "normal", "percent"), "group": TEXT}),
    },
)
# By type: the options, and the other members of a field.
TYPES = {
    "timeseries": (object_schema({"legend": LEGEND, "tooltip": TOOLTIP}), LINES),
    "gauge": (
        object_schema(
            {
                "reduceOptions": object_schema(
                    {"calcs": list_of(one_of("lastNotNull", "last", "mean", "max", "min", "sum"), 1)},
                    {"fields": TEXT, "values": BOOLEAN, "limit": NUMBER},
                ),
                "showThresholdLabels": BOOLEAN,
                "showThresholdMarkers": BOOLEAN,
            },
            {"orientation": one_of("auto", "vertical", "horizontal")},
        ),
        None,
    ),
    "table": (object_schema({"showHeader": BOOLEAN}, {"cellHeight": one_of("sm", "md", "lg", "auto")}), None),
    "heatmap": (
        object_schema(
            {
                "calculate": BOOLEAN,
                "yAxis": object_schema({"unit": WORD}),
                "color": object_schema(
                    {
                        "mode": one_of("scheme", "opacity"),
                        "scheme": WORD,
                        "steps": {"type": "integer", "minimum": 2, "maximum": 128},
                    }
                ),
                "cellGap": NUMBER,
                "filterValues": object_schema({"le": NUMBER}),
                "tooltip": object_schema({"mode": one_of("single", "multi", "none"), "yHistogram": BOOLEAN}),
            }
        ),
        None,
    ),
}


def panel_schema(name, options, custom):
    fields = {**FIELDS, "custom": custom} if custom else FIELDS
    return object_schema(
        {
            "id": {"type": "integer", "minimum": 1},
            "type": {"const": name},
            "title": WORD,
            "description": TEXT,
            "datasource": SOURCE,
            "gridPos": GRID,
            "targets": list_of(TARGET, 1),
            "fieldConfig": object_schema({"defaults": object_schema({}, fields), "overrides": OVERRIDES}),
            "options": options,
        },
        {
            "transformations": list_of(
                object_schema({"id": one_of("merge", "organize", "sortBy"), "options": {"type": "object"}})
            ),
        },
    )


CURRENT = object_schema(
    {"selected": BOOLEAN, "text": {"type": ["string", "array"]}, "value": {"type": ["string", "array"]}}
)
VARIABLES = {
    "oneOf": [
        object_schema(
            {
                "type": {"const": "datasource"},
                "name": WORD,
                "label": WORD,
                "query": WORD,
                "refresh": one_of(0, 1, 2),
                "current": CURRENT,
            }
        ),
        object_schema(
            {
                "type": {"const": "query"},
                "name": WORD,
                "label": WORD,
                "datasource": SOURCE,
                "query": object_schema({"query": WORD, "refId": WORD}),
                "refresh": one_of(0, 1, 2),
            },
            {
                "sort": {"type": "integer", "minimum": 0, "maximum": 8},
                "multi": BOOLEAN,
                "includeAll": BOOLEAN,
                "allValue": TEXT,
                "current": CURRENT,
            },
        ),
    ]
}

DASHBOARD = object_schema(
    {
        "uid": {"type": "string", "pattern": "^[a-zA-Z0-9_-]{1,40}$"},
        "title": WORD,
        "schemaVersion": {"type": "integer", "minimum": 39},
        "editable": BOOLEAN,
        "time": object_schema({"from": WORD, "to": WORD}),
        "panels": list_of({"properties": {"type": one_of(*TYPES)}, "required": ["type"]}, 1),
        "templating": object_schema({"list": list_of(VARIABLES)}),
        "annotations": object_schema({"list": list_of({})}),
    },
    {
        "description": TEXT,
        "tags": list_of(WORD),
        "version": ON_GRID,
        "graphTooltip": one_of(0, 1, 2),
        "timezone": one_of("browser", "utc"),
        "refresh": INTERVAL,
    },
)


def validate_dashboard(dashboard):
    """Returns errors as text with their position. Checks the type of each panel separately, because errors for all
    types at once would be unclear."""
    found = [("", error) for error in jsonschema.Draft7Validator(DASHBOARD).iter_errors(dashboard)]
    for panel in dashboard["panels"]:
        if panel.get("type") in TYPES:
            schema = panel_schema(panel["type"], *TYPES[panel["type"]])
            found += [
                (f"{panel.get('title')}: ", error) for error in jsonschema.Draft7Validator(schema).iter_errors(panel)
            ]
    return [f"{where}{'/'.join(map(str, item.absolute_path))}: {item.message}" for where, item in found]
