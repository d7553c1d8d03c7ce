"""The first section of docs/PERFORMANCE.md."""

SECTION = """## Compared with r-nacos and Consul

This section is the output of one run of `script/bench --peers`. "Here" is config-center, "there" is what the row names, and the
figure is their ratio. Higher is better for rates, and lower for times and memory. **r-nacos acknowledges a publish without
syncing it to disk**; Consul and config-center sync first. This version of Consul is conda-forge's, from 2020.

{about}

{table}

### Where a peer is better

{lost}

### Missed targets

{missed}

### Method of the comparison

* config-center gets the same requests as the peer, in the peer's protocol. The products run one after the other, and share the
  machine with the load generator.
* All have their default settings, but require a login and log only warnings. Consul's limit of connections per address is lifted.
* A config is a properties file of 1 kB with 32 keys. Reads use 32 connections. Each publish changes one line in one of 1,000
  configs. By gRPC, each connection reads or publishes its own text of 1 kB, for one round. A refused request fails the run.
* A rate is the median of {options.rounds} rounds of {options.seconds} s, with their range in parentheses. Publishes on one connection always have
  rounds of 1 s. The row about reads right after creating the configs has means, so that a slow first round counts.
* CPU time includes background work. It covers all threads of all nodes, from the start of a load until they are idle and our
  search index is complete.
* Resident memory is `VmRSS`. Anonymous memory is `RssAnon`, which leaves out mapped files.
* Three nodes share one machine and one disk. They hold 1,000 configs, and the leader gets all requests.
* A [merged snapshot](reference/client-protocol.md) has two such configs and a small overlay. Each application has its own access key.
* The rows about snapshots and `script/server` alternate between their sides, and a rate's figure is the median ratio. Those about
  `script/server` use 1,000 configs, or 500 for Spring.
* The bars are targets. Those against the other build are for version 1.1.0."""
