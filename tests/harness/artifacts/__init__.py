"""Golden files, the playground and the tour."""
