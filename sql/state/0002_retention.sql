-- A deleted config is purged after the setting history.age: its rows in `config` and `release` are deleted.
-- This is the latest of the purged deletions; zeros if there is none.
CREATE TABLE forgotten (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  release INTEGER NOT NULL,  -- release.id of its tombstone
  revision INTEGER NOT NULL,
  time INTEGER NOT NULL
) STRICT;
INSERT INTO forgotten VALUES (1, 0, 0, 0);

CREATE INDEX access_key_of_creator ON access_key (created_by);
CREATE INDEX subscription_of_owner ON subscription (owner);
