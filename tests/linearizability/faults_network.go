package main

func (f *faultInjector) partition() {
	target, others := f.pickTarget()
	if others == nil {
		return
	}
	linkRule, name := rule{hold: true}, "packets lost"
	if f.randomInt(3) == 0 {
		linkRule, name = rule{reset: true}, "connections reset"
	}
	sends, receives := true, false
	switch f.randomInt(4) {
	case 0:
		others = others[:1]
		name = "to one node, " + name
	case 1:
		name = "to all nodes, " + name
	case 2:
		sends, receives = false, true
		name = "from all nodes, " + name
	case 3:
		receives = true
		name = "both directions, " + name
	}
	f.count("network: " + name)
	f.cluster.log("cut node %d off, %s (others: %v)", target, name, others)
	for _, other := range others {
		if sends {
			f.cluster.network.set(target, other, linkRule)
		}
		if receives {
			f.cluster.network.set(other, target, linkRule)
		}
	}
	f.wait(f.randomDuration(300, 6000))
	f.reconnect(target, others)
}

func (f *faultInjector) delay() {
	target, others := f.pickTarget()
	if others == nil {
		return
	}
	f.count("network: delay")
	delay := f.randomDuration(10, 400)
	f.cluster.log("delay node %d by %v (others: %v)", target, delay, others)
	for _, other := range others {
		f.cluster.network.set(target, other, rule{delay: delay})
		if f.randomInt(2) == 0 {
			f.cluster.network.set(other, target, rule{delay: delay / 3})
		}
	}
	f.wait(f.randomDuration(500, 6000))
	f.reconnect(target, others)
}

func (f *faultInjector) reconnect(target int, others []int) {
	for _, other := range others {
		f.cluster.network.set(target, other, rule{})
		f.cluster.network.set(other, target, rule{})
	}
	f.cluster.log("network of node %d is normal again", target)
}
