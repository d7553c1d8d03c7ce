# Three voters, and a far site that serves its own clients, also while it is cut off: docs/operators/sites.md.
name: config-center

ssh:
  user: deploy

hosts:
  lb1: {address: 10.0.0.11}
  lb2: {address: 10.0.0.12}
  app1: {address: 10.0.0.21}
  app2: {address: 10.0.0.22}
  app3: {address: 10.0.0.23}
  monitor1: {address: 10.0.0.51}
  sg1: {address: 10.1.0.21}
  sg2: {address: 10.1.0.22}

components:
  load_balancer:
    hosts: [lb1, lb2]
    virtual_address: 10.0.0.10/24
    interface: eth0
  app:
    hosts: [app1, app2, app3]
  prometheus: {host: monitor1}
  alertmanager: {host: monitor1}
  exporters: {}

sites:
  singapore:
    observers: [sg1, sg2]   # with two, one serves while the other restarts
    environments: [prod]    # whose secrets they can decrypt; "*": all
    load_balancer:          # as in components; sends only to these observers
      hosts: [sg1, sg2]
      virtual_address: 10.1.0.10/24
      interface: eth0
    tls:
      names: [config.sg.example.org]
