apiVersion: v2
name: config-center
description: A distributed configuration center that also serves clients of Apollo, Nacos, Consul and Spring Cloud Config
type: application
# script/chart copies both from VERSION.
version: 2.1.0
appVersion: 2.1.0
kubeVersion: ">=1.30.0-0"
keywords: [configuration, apollo, nacos, consul, spring-cloud-config]
