# The steps that fuzz_sequences.cc sends, in the notation of checked_node.h. The file is read at run time.
#
#   name: [a, 3 * b]    a rule with its alternatives; b is chosen three times as often as a
#   $name               expands a rule
#   <a|b|>              a choice in place; here, one of a, b and nothing
#   name: admin GET …   a lookup: `$name.field` is a field of the response, or of one of its `items`, which stays the
#                       same in a step. Of an array, one element is chosen. Without such a field, the step is skipped
#
# Describe valid requests only: the fuzzer adds noise to some of their values. Keep the sets of names small, so that
# the steps meet at the same objects. A header with an empty value counts as absent.

# Runs first, in this order, and without expansion.
setup:
  - |-
    admin PUT /v1/users/ann

    {"password_hash": "$2a$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy"}
  - |-
    admin PUT /v1/users/bob

    {"password_hash": "$2a$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy"}
  - |-
    admin POST /v1/users/ann/grants

    {"role": "admin"}
  - |-
    admin POST /v1/users/bob/grants

    {"role": "publisher"}
  - |-
    admin PUT /v1/configs/prod/shop/default/application.yaml

    pool: 0
  - |-
    admin PUT /v1/configs/dev/shop/default/application.yaml

    pool: 1
  - |-
    admin PUT /v1/teams/sales

    {}
  - |-
    admin POST /v1/keys

    {"name": "program", "application": "shop"}
  - |-
    admin POST /v1/keys

    {"name": "pipeline", "application": "shop", "environment": "prod", "role": "publisher"}
  - |-
    program GET /v1/configs/prod/shop/default/application.yaml
    X-Config-Instance: shop-1

# --- scenarios: the first line of an input names one. The deepest states come from few kinds of steps. ---

scenario_all: [$scenario_releases, $scenario_reviews, $scenario_rollbacks, $scenario_protocols, $scenario_secrets, $scenario_access]
scenario_releases: [4 * $publish, $delete, $draft, 6 * $gray_release, 2 * $rollback, $policy, 2 * $instance, 3 * $time, $transfer]
scenario_reviews: [2 * $publish, 2 * $gray_release, 10 * $reviewed_change, $steps_policy, $instance, <$policy|$time|$rollback>]
scenario_rollbacks: [2 * $publish, 2 * $gray_release, 2 * $open_rollback, 3 * $edit_change, 2 * $publish_change, 2 * $steps_policy, <$instance|$rollback>]
scenario_protocols: [6 * $nacos, 3 * $consul, 3 * $apollo, $spring, $publish, $gray_release, <$mapping|$policy|$instance>]
scenario_secrets: [5 * $secret, 2 * $publish, 2 * $draft, 3 * $gray_release, 2 * $rollback, 3 * $reviewed_change, $transfer, $time]
scenario_access: [4 * $team, 4 * $account, 3 * $scope, 2 * $publish, $reviewed_change, $gray_release, $schema, $subscription, $mapping, $time]

# --- values ---

user: [8 * admin, 4 * ann, 3 * bob, pipeline]
person: [2 * ann, 2 * bob, eve]
env: [20 * prod, 3 * dev, test]
app: [12 * shop, 2 * application, cart]
cluster: [15 * default, north]
name: [5 * application.yaml, 2 * application.properties, a.txt]
address: [prod/shop/default/application.yaml, $env/$app/$cluster/$name]
scope_path: [6 * prod/shop, $env/$app, $env, $config.address]
content: ['pool: <1|2|3|4|5>']  # valid as YAML, properties and text
text: [fix, 修复]
flag: [true, false]
count: [3 * 0, 1, 2]
percent: [1, 10, 25, 50, 100]
duration: [1s, 1m, 10m]
date: ['2026-01-01T00:05:00Z', '2026-01-01T02:00:00Z', '2026-01-03T00:00:00Z']
ip: [10.0.0.1, 10.0.0.3, 'fe80::1']
ip_range: [$ip, 10.0.0.0/29, 10.0.0.4-10.0.0.9]
label: [canary, zone=a, application=shop]
instance_name: [shop-1, shop-2, shop-3]
gray_name: [3 * canary, beta, blue]
team_name: [3 * sales, ops]
role: [viewer, developer, publisher, admin, emergency, secrets, keys]
release_number: [1, 2, 3, 5]
idempotency_key: [first, second]

config: admin GET /v1/configs
saved: admin GET /v1/drafts
gray: admin GET /v1/changes?state=in_progress
change: admin GET /v1/changes?state=open&limit=1  # the latest: most older ones are outdated
past: admin GET /v1/changes?state=published&limit=10
access_key: admin GET /v1/keys
ciphertext: "admin POST /v1/encrypt/prod/shop\n\ncorrect horse"

# The first line of a change ends with this.
headers:
  - '12 * '
  - "2 * \nX-Config-Emergency: $text"
  - "\nIdempotency-Key: $idempotency_key"
  - "\nX-Config-Pipeline: repository=$text&commit=abc&run=$text&force=$flag"
  - "\nX-Request-Id: $idempotency_key\nUser-Agent: $text"
comment: ['3 * ', comment=$text]
commit: [aaaaaaaaaaaa, bbbbbbbbbbbb, cccccccccccc]

# --- configs ---

publish:
  - |-
    6 * $user PUT /v1/configs/$address?$comment$headers

    $content
  - |-
    $user PUT /v1/configs/$config.address?force=true$headers
    If-Match: "$config.revision"

    $content
  - |-
    2 * $user POST /v1/configs?$comment$headers

    {"configs": [$edit, $other_edit]}
edit: ['6 * {"address": "prod/shop/default/application.yaml", "content": "$content"}', $other_edit]
other_edit:
  - '4 * {"address": "prod/$app/$cluster/<a.txt|application.properties>", "content": "$content"}'
  - '{"address": "$config.address", "delete": true}'
  - '{"address": "$saved.address", "draft_revision": $saved.revision}'

delete:
  - $user DELETE /v1/configs/$config.address?$comment$headers

draft:
  - |-
    3 * $user PUT /v1/drafts/$address?force=true<||&base_release=$release_number>

    $content
  - 2 * $user PUT /v1/configs/$saved.address?from=draft&force=$flag$headers
  - $user DELETE /v1/drafts/$saved.address?force=true

rollback:
  - $user POST /v1/releases/$config.address?rollback=$release_number&$comment$headers
  - $user POST /v1/revisions/$past.published_revision/rollback?force=$flag&$comment$headers
  - $user POST /v1/rollback?change=$past.number&$comment$headers
  - 2 * $user POST /v1/rollback?scope=$scope_path&to=$past.published_revision&keep_passwords=$flag&$comment$headers

transfer:
  - |-
    $user POST /v1/import/$env/$app?force=$flag&$comment$headers

    zip
    default/application.yaml=$content
    $cluster/a.txt=$content
  - |-
    <pipeline|$user> POST /v1/import/<prod|$env>/<shop|$app>?force=<false|false|$flag>&keep_going=$flag&$comment
    X-Config-Pipeline: repository=https://git.example/<configs|configs|other>&commit=$commit&run=https://git.example/jobs/1

    zip
    default/application.yaml=$content
    .config-center.json={"configs": {}, "git": {"commits": [{"hash": "$commit", "parents": ["$commit"], "subject": "$text", "authors": [{"name": "<ann|bob>", "email": ""}]}], "time": <1|2|4000000000>}}
  - |-
    admin POST /v1/import/$env/$app?migration=true&source=nacos:$text&force=$flag$headers

    zip
    default/application.yaml=$content
    .config-center.json={"configs": {"default/application.yaml": {"format": "yaml", "secret": <false|false|true>, "release": {$origin}, "earlier": [{$origin, "content": "$content"}]}}}
  - |-
    $user POST /v1/promote

    {<"from": "dev/$app", "to": "prod"|"from": "prod/$app", "to": "dev">, "force": true<|, "change_request": {"title": "$text"}>}
  - $user GET /v1/export/$env
origin: ['"author": "$text", "time": "$date", "comment": "$text"']

secret:
  - |-
    3 * admin PUT /v1/configs/$address?secret=<true|true|false>&force=true$headers

    $content
  - |-
    2 * admin PUT /v1/configs/prod/shop/default/$name?force=true$headers

    password: $ciphertext.encrypted
  - |-
    admin POST /v1/changes

    {"edits": [{"address": "$config.address", "content": "password: $ciphertext.encrypted"}], "targeting": {"percent": 10}}
  - |-
    admin POST /v1/changes

    {"title": "$text", "edits": [{"address": "$address", "content": "$content", "secret": $flag}]}
  - <admin|program> GET /v1/configs/$config.address
  - admin POST /v1/encryption/rotate

schema:
  - |-
    2 * admin PUT /v1/schemas/<*|$env>/$app/*/$name

    {"properties": {"pool": {"maximum": $release_number}}, "title": "$text"}
  - admin DELETE /v1/schemas/<*|$env>/$app/*/$name

# --- changes and policies ---

gray_release:
  - |-
    5 * $user POST /v1/changes$headers

    {"edits": [$edit<||, $other_edit>], "targeting": {<|"name": "$gray_name", >$audience}<||, "title": "$text">}
  - |-
    3 * $user POST /v1/changes/$gray.number/publish$headers

    {<"targeting": {$audience}|"targeting": {$audience}|>}
  - |-
    2 * $user POST /v1/changes/$gray.number/<pause|resume|stop>$headers

    {}
audience:
  - '2 * "percent": $percent'
  - '2 * "labels": ["$label"]<|, "percent": $percent>'
  - '"addresses": ["$ip_range"<|, "$ip">]'
  - '"members": ["$instance_name"]'
  - '2 * "steps": {$steps, "then_publish": $flag<||, "guard": {"webhook_url": "https://<healthy|unhealthy>.example/$text", "on_failure": "<pause|stop>"}>}'
steps: ['<|"instances": 1, >"percents": [<10, |10, 50, >100], "interval": "$duration"<||, "bake_time": "$duration">']

reviewed_change: [2 * $open_change, 2 * $open_rollback, 3 * $edit_change, 3 * $review, 3 * $publish_change, 3 * $publish_later]
open_change:
  - |-
    $user POST /v1/changes

    {"title": "$text", "edits": [$edit<|, $other_edit>]<||, "reviewers": ["$person"], "description": "$text">}
open_rollback:
  - |-
    $user POST /v1/rollback?<scope=$scope_path&to=$past.published_revision|change=$past.number>&title=$text
edit_change:
  - |-
    $change.author PUT /v1/changes/$change.number
    If-Match: "$change.revision"

    {"edits": [<{"address": "$change.edits.address", "keep": true}|{"address": "$change.edits.address", "keep": true}|$edit><|, $other_edit|, $other_edit>]}
review:
  - |-
    2 * $user POST /v1/changes/$change.number/reviews
    If-Match: "$change.revision"

    {"verdict": "<approve|approve|approve|send_back|close>", "text": "$text"}
  - |-
    $user POST /v1/changes/$change.number/reviews
    If-Match: "$change.revision"

    {"verdict": <"comment", "text": "$text", "address": "$change.edits.address", "line": $release_number|"<comment|resolve>", "text": "$text", "thread": $release_number>}
publish_change:
  - |-
    $user POST /v1/changes/$change.number/publish$headers

    {}
publish_later:
  - |-
    2 * $user POST /v1/changes/$change.number/publish$headers

    {<"publish_at": "$date"|"targeting": {"name": "$gray_name", $audience}|"targeting": {"name": "$gray_name", $audience}>}
  - "$user POST /v1/changes/$change.number/pause\n\n{}"
  - $user GET /v1/changes/<$change.number|$gray.number|$past.number>

steps_policy:
  - |-
    admin PUT /v1/environments/prod

    {"steps": <{$steps}|null>}
policy:
  - 2 * $steps_policy
  - |-
    2 * admin PUT /v1/environments/$env

    {<$rules|$rules|"exempt": ["$app"]|"refuse_warnings": [<|"all">]|"description": "$text", "order": $count>}
rules:
  - '3 * "approvals": $count'
  - '3 * "freezes": []'
  - '"add_freezes": [{<"from": "2026-01-01T00:00:00Z", "until": "$date"|"weekly": "Thu 01:00-Fri 08:00", "zone": "UTC">, "reason": "$text"}]'
  - '"steps": <{$steps}|null>'

instance:
  - |-
    3 * program GET /v1/configs/<prod/shop/default/application.yaml|$config.address>
    X-Config-Instance: $instance_name
    X-Config-Labels: <|$label>
    User-Agent: $text
  - |-
    program POST /v1/merged/prod/shop/$cluster
    X-Config-Instance: $instance_name

    {}
  - |-
    2 * program POST /v1/instances/reports
    X-Config-Instance: $instance_name

    {"state": <"applied"|"refused", "reason": "$text">, "configs": [{"address": "$gray.edits.address", "revision": $gray.start_revision}]}
  - $user GET /v1/instances?address=$config.address

time: [4 * wait $duration, wait 2h, purge]

# --- the other protocols ---

nacos_config: [tenant=$env&group=$app&dataId=$name]
nacos_json: ['"tenant": "$env", "group": "$app", "dataId": "$name"']
nacos_type: [text, yaml, properties]
nacos_content: [pool%3A%20<1|2|3>]
nacos:
  - |-
    5 * $user POST /nacos/<v1/cs/configs|v2/cs/config|v3/admin/cs/config>$headers
    betaIps: <|$ip|$ip,$ip>
    Content-Type: application/x-www-form-urlencoded

    $nacos_config&content=$nacos_content<|||&type=$nacos_type|&desc=$text|&betaIps=$ip|&encryptedDataKey=$idempotency_key|&casMd5=$count>
  - |-
    $user POST /nacos/v1/cs/configs?$nacos_config&content=$nacos_content
    betaIps: $ip
  - $user DELETE /nacos/<v1/cs/configs?beta=true&|v3/admin/cs/config/beta?|v1/cs/configs?>$nacos_config
  - |-
    <program|$user> GET /nacos/<v1/cs/configs?|v1/cs/configs?beta=true&|v3/client/cs/config?>$nacos_config
    Client-AppName: $app
    Vipserver-Tag: <|$label>
  - |-
    program POST /nacos/v1/cs/configs/listener
    Long-Pulling-Timeout: 30000

    Listening-Configs=$name%02$app%02%02$env%01
  - |-
    3 * $user GRPC ConfigPublishRequest
    clientIp: $ip
    app: $app

    {$nacos_json, "content": "$content", "additionMap": {"type": "$nacos_type"<||, "desc": "$text"|, "betaIps": "$ip">}}
  - |-
    <program|$user> GRPC <ConfigQueryRequest|ConfigRemoveRequest>

    {$nacos_json}
  - |-
    program GRPC ConfigBatchListenRequest
    clientIp: $ip

    {"listen": true, "configListenContexts": [{$nacos_json, "md5": ""}]}

consul:
  - |-
    3 * $user PUT /v1/kv/$address<||?flags=$count|?cas=$count>$headers

    $content
  - $user DELETE /v1/kv/<$address|$address|$env/$app/?recurse>$headers
  - |-
    2 * $user PUT /v1/txn$headers

    [$consul_operation<|, $consul_operation>]
  - <program|$user> GET /v1/kv/<$address|$env/$app/?recurse|$env/?keys|$address?index=$count&wait=1s>
consul_operation:
  - '3 * {"KV": {"Verb": "set", "Key": "$address", "Value": "<cG9vbDogMQ==|cG9vbDogMg==>", "Flags": $count}}'
  - '{"KV": {"Verb": "<cas|delete-cas|check-index>", "Key": "$config.address", "Value": "cG9vbDogMw==", "Index": $config.revision}}'
  - '{"KV": {"Verb": "<get|delete|check-not-exists|get-tree|delete-tree>", "Key": "$address"}}'

apollo_namespace: [/openapi/v1/envs/$env/apps/$app/clusters/$cluster/namespaces/application]
apollo_key: [pool, size]
apollo:
  - |-
    3 * $user PUT $apollo_namespace/items/pool?createIfNotExists=true

    {"key": "pool", "value": "$text"}
  - |-
    $user POST $apollo_namespace/items

    {"key": "$apollo_key", "value": "$text"}
  - $user DELETE $apollo_namespace/items/$apollo_key
  - |-
    3 * $user POST $apollo_namespace/releases$headers

    {"releaseTitle": "$text", "releaseComment": "$text", "isEmergencyPublish": <false|false|true>}
  - $user PUT /openapi/v1/envs/$env/releases/$past.published_revision/rollback
  - 2 * <program|$user> GET /apollo/$env/<configs|configfiles/json>/$app/$cluster/application?ip=$ip&label=$label

spring:
  - |-
    <program|$user> GET /spring/$env/<$app/default|$app-default.yml|$app/default/$cluster/$name>
    X-Config-Instance: $instance_name

mapping:
  - |-
    2 * admin PUT /v1/mappings/<nacos-namespace/public|nacos-namespace/dev>$headers

    {"target": "$env"}
  - |-
    2 * admin PUT /v1/mappings/nacos-group/<cart|DEFAULT_GROUP>$headers

    {"target": "$app"}
  - admin DELETE /v1/mappings/<nacos-namespace/public|nacos-namespace/dev|nacos-group/cart|nacos-group/DEFAULT_GROUP>

# --- scopes and access ---

scope:
  - |-
    <admin|ann> PUT /v1/applications/$app

    {<"team": "$team_name"|"team": ""|"description": "$text"|"anonymous_read": {"$env": $flag}|"parsers": ["spring-boot@3.5"]|"config_teams": {"$name": "$team_name"}>}
  - admin DELETE /v1/applications/<$app|cart>?with_configs=$flag$headers
  - |-
    admin <PUT|PUT|DELETE> /v1/clusters/$env/$app/north

    {"description": "$text"}
  - |-
    admin POST /v1/environments/test

    {"from": "$env"}
  - admin DELETE /v1/environments/<test|dev>
  - |-
    admin PUT /v1/environment-keys

    {"application": "$app", "patterns": ["$apollo_key"]}

grant: ['{"role": "$role"<|, "environment": "$env"><|, "application": "$app"|, "team": "$team_name">}']
team:
  - |-
    3 * admin PUT /v1/teams/$team_name

    {"description": "$text"}
  - admin DELETE /v1/teams/$team_name
  - |-
    3 * <admin|$user> <POST|POST|DELETE> /v1/teams/$team_name/members

    {<"user": "$person"|"user": "$person"|"group": "$text">, "admin": $flag}
  - |-
    2 * <admin|$user> <POST|POST|DELETE> /v1/teams/$team_name/grants

    $grant
  - |-
    2 * <admin|$user> PUT /v1/teams/$team_name/rules/$env

    {$rules}

account:
  - |-
    2 * admin PUT /v1/users/$person

    {<"display_name": "$text"|"disabled": $flag|"password_hash": "$2a$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy">}
  - admin DELETE /v1/users/$person
  - |-
    3 * <admin|$user> <POST|POST|DELETE> /v1/users/$person/grants

    $grant
  - |-
    2 * $user POST /v1/keys

    {"name": "<program|pipeline>", "application": "$app", "environment": "$env"<|, "role": "publisher"|, "addresses": ["$ip"]|, "expires_at": "$date"|, "description": "$text">}
  - <admin|$user> DELETE /v1/keys/$access_key.id
  - $person POST /v1/logout

subscription:
  - |-
    2 * $user PUT /v1/notifications/subscriptions/$team_name

    {"environment": "$env", "application": "$app", "events": ["all"], "form": "webhook", "address": "https://hooks.example/$idempotency_key"}
  - $user DELETE /v1/notifications/subscriptions/$team_name
