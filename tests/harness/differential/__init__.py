"""The servers whose protocols a node implements, for differential tests."""
