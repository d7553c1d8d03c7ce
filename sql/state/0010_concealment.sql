-- How far the leader has encrypted the history of secrets: src/server/node/leader/history_concealment.h. Starting at 0
-- makes it look at all that earlier versions have stored.
CREATE TABLE concealment (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  release INTEGER NOT NULL,    -- release.id: the secrets of the releases up to it are in no earlier content
  generation INTEGER NOT NULL  -- grows with each command that has replaced clear text
) STRICT;
INSERT INTO concealment VALUES (1, 0, 0);
