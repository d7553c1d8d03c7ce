// How Rust parsers read documents. Input and output: script/parsers.
use base64::Engine;
use serde_json::{Map, Value, json};
use std::io::BufRead;

fn of_yaml(value: serde_yaml::Value) -> Value {
    match value {
        serde_yaml::Value::Null => Value::Null,
        serde_yaml::Value::Bool(v) => v.into(),
        serde_yaml::Value::String(v) => v.into(),
        serde_yaml::Value::Number(v) if v.is_f64() => json!({"$float": v.to_string()}),
        serde_yaml::Value::Number(v) => json!({"$int": v.to_string()}),
        serde_yaml::Value::Sequence(v) => v.into_iter().map(of_yaml).collect(),
        serde_yaml::Value::Mapping(v) => {
            let key = |key: serde_yaml::Value| match key {
                serde_yaml::Value::String(text) => text,
                other => format!("!{}", of_yaml(other)),
            };
            Value::Object(
                v.into_iter()
                    .map(|(k, each)| (key(k), of_yaml(each)))
                    .collect(),
            )
        }
        serde_yaml::Value::Tagged(v) => json!({ v.tag.to_string(): of_yaml(v.value) }),
    }
}

fn of_toml(value: toml::Value) -> Value {
    match value {
        toml::Value::Boolean(v) => v.into(),
        toml::Value::String(v) => v.into(),
        toml::Value::Integer(v) => json!({"$int": v.to_string()}),
        toml::Value::Float(v) => json!({"$float": v.to_string()}),
        toml::Value::Datetime(v) => json!({"$date": v.to_string()}),
        toml::Value::Array(v) => v.into_iter().map(of_toml).collect(),
        toml::Value::Table(v) => {
            Value::Object(v.into_iter().map(|(k, each)| (k, of_toml(each))).collect())
        }
    }
}

fn of_json(value: Value) -> Value {
    match value {
        Value::Number(v) if v.is_f64() => json!({"$float": v.to_string()}),
        Value::Number(v) => json!({"$int": v.to_string()}),
        Value::Array(v) => v.into_iter().map(of_json).collect(),
        Value::Object(v) => Value::Object(
            v.into_iter()
                .map(|(k, each)| (k, of_json(each)))
                .collect::<Map<_, _>>(),
        ),
        other => other,
    }
}

fn main() {
    for line in std::io::stdin().lock().lines().map(Result::unwrap) {
        let fields: Vec<&str> = line.split('\t').collect();
        let content = base64::engine::general_purpose::STANDARD
            .decode(fields[2])
            .unwrap();
        let text = || std::str::from_utf8(&content).map_err(|e| e.to_string());
        let (parser, read) = match fields[1] {
            "yaml" => (
                "serde_yaml",
                serde_yaml::from_slice(&content)
                    .map(of_yaml)
                    .map_err(|e| e.to_string()),
            ),
            "toml" => (
                "toml (Rust)",
                text().and_then(|t| toml::from_str(t).map(of_toml).map_err(|e| e.to_string())),
            ),
            "json" => (
                "serde_json",
                serde_json::from_slice(&content)
                    .map(of_json)
                    .map_err(|e| e.to_string()),
            ),
            _ => continue,
        };
        println!(
            "{}",
            json!([
                parser,
                fields[0],
                read.unwrap_or_else(|e| json!({"refuses": e}))
            ])
        );
    }
}
