# Three nodes that are one configuration center, and two load balancers with a virtual address.
name: config-center

# How the hosts are reached. What is left out is as your own ssh configuration and agent have it; host keys must be known.
ssh:
  user: deploy              # root, or a user with passwordless sudo

hosts:
  lb1: {address: 10.0.0.11}
  lb2: {address: 10.0.0.12}
  app1: {address: 10.0.0.21}
  app2: {address: 10.0.0.22}
  app3: {address: 10.0.0.23}

components:
  load_balancer:
    hosts: [lb1, lb2]
    virtual_address: 10.0.0.10/24
    interface: eth0
  app:
    hosts: [app1, app2, app3]
