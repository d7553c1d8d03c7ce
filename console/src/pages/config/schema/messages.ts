import { defineMessages } from "../../../i18n";

export const messages = defineMessages("schema", {
  en: {
    none: "No schema",
    help:
      "A JSON Schema defines which keys and values a config can have. Configs that violate it cannot be published.",
    unsupported: "Schemas are available for YAML, JSON, TOML, properties and env.",
    add: "Add a schema",
    propose: "Generate from published configs",
    pattern: "Applies to",
    pattern_help:
      "The address of a config; * matches any text between slashes. Default: this config in all environments.",
    text: "JSON Schema",
    check: "Check",
    save: "Save",
    cancel: "Cancel",
    edit: "Edit",
    delete: "Delete",
    delete_name: "Delete the schema for {{pattern}}",
    delete_question: "Configs will no longer be checked against this schema.",
    checked_one: "{{count}} published config checked: no problems.",
    checked_other: "{{count}} published configs checked: no problems.",
    unsatisfied_one:
      "{{count}} published config violates the schema. It stays live, but must satisfy the schema when it is published again.",
    unsatisfied_other:
      "{{count}} published configs violate the schema. They stay live, but must satisfy the schema when they are published again.",
    line: "line {{line}}: {{message}}",
    by: "Saved by {{author}}",
  },
  zh: {
    none: "没有 Schema",
    help: "JSON Schema 规定配置可以有哪些键和值，不符合的内容不能发布。",
    unsupported: "Schema 适用于 YAML、JSON、TOML、Properties 和 Env。",
    add: "添加 Schema",
    propose: "根据已发布的配置生成",
    pattern: "适用范围",
    pattern_help: "配置的地址，其中 * 匹配斜杠之间的任意文本。默认为所有环境中的此配置。",
    text: "JSON Schema",
    check: "检查",
    save: "保存",
    cancel: "取消",
    edit: "编辑",
    delete: "删除",
    delete_name: "删除 {{pattern}} 的 Schema",
    delete_question: "删除后，发布配置时不再进行此检查。",
    checked_other: "已检查 {{count}} 个已发布的配置，全部符合。",
    unsatisfied_other: "{{count}} 个已发布的配置不符合 Schema。它们仍然有效，但再次发布时必须符合。",
    line: "第 {{line}} 行：{{message}}",
    by: "由 {{author}} 保存",
  },
});
