import { defineMessages } from "../../../i18n";

export const messages = defineMessages("connect", {
  en: {
    environment: "Environment",
    config: "Config",
    no_config:
      "{{app}} has no published config in {{environment}} yet. The code below will work once you publish {{name}}.",
    no_keys:
      "This client reads keys and values, and {{name}} has none. Select a properties, YAML, JSON or TOML config, or use Files or curl.",
    needs_import:
      "This client only reads application.yaml or application.properties, and the configs they import. Set spring.config.import to {{name}} in one of them, or use the Nacos tab.",
    refused: "Requests were refused",
    denied: "{{address}} used {{actor}}, which cannot read {{app}} in {{environment}}.",
    unknown_key: "{{address}} did not send a valid access key. This may be a different application.",
    key: "Access key",
    key_help: "Gives read-only access to {{app}} in {{environment}}.",
    make: "Create an access key",
    ask: "Ask an administrator of this application for an access key, and set it as CONFIG_CENTER_TOKEN.",
    key_description: "Created on the Connect tab",
    once: "Access key for {{environment}}. Copy it now: it will not be shown again",
    language: "Code to paste",
    copy: "Copy the code",
    waiting: "Waiting for the first request…",
    waiting_help: "This turns green when {{app}} reads a config in {{environment}}.",
    connected_one: "{{count}} instance is connected",
    connected_other: "{{count}} instances are connected",
    last: "Latest: {{address}} with {{name}}, release {{version}}",
  },
  zh: {
    environment: "环境",
    config: "配置",
    no_config: "{{app}} 在 {{environment}} 环境中还没有已发布的配置。发布 {{name}} 之后，下面的代码才能读到内容。",
    no_keys:
      "此客户端读取键和值，而 {{name}} 不是键值格式。请选择 properties、YAML、JSON 或 TOML 配置，或改用“文件”或 curl。",
    needs_import:
      "此客户端只读取 application.yaml 或 application.properties，以及它们导入的配置。请发布其中之一，并把 spring.config.import 设为 {{name}}，或改用“Nacos”标签页。",
    refused: "有请求被拒绝",
    denied: "{{address}} 使用了 {{actor}}，它无权读取 {{environment}} 环境中的 {{app}}。",
    unknown_key: "{{address}} 未提供访问密钥，或访问密钥有误。该请求也可能来自其他应用。",
    key: "访问密钥",
    key_help: "可以读取 {{app}} 在 {{environment}} 环境中的配置，不能修改任何内容。",
    make: "创建访问密钥",
    ask: "请向此应用的管理员索取访问密钥，并设置为环境变量 CONFIG_CENTER_TOKEN。",
    key_description: "在“接入”页面创建",
    once: "{{environment}} 环境的访问密钥：请立即复制，之后不会再次显示",
    language: "粘贴以下代码",
    copy: "复制代码",
    waiting: "正在等待第一个请求……",
    waiting_help: "{{app}} 在 {{environment}} 环境中读取配置后，这里会变为绿色。",
    connected_other: "已有 {{count}} 个实例接入",
    last: "最近一个：{{address}}，{{name}} 版本 {{version}}",
  },
});
