-- The latest promotions to each config, from which the next one gets its base: src/store/state/apply/promotion_rows.h.
CREATE TABLE promotion (
  id INTEGER PRIMARY KEY,
  key TEXT NOT NULL,
  source TEXT NOT NULL,           -- the address of the config in the source
  source_version INTEGER NOT NULL,
  selected_keys TEXT NOT NULL,    -- patterns, one on each line; '': the whole config
  first_draft INTEGER NOT NULL,   -- the revision of the promoted draft
  last_draft INTEGER NOT NULL,    -- the revision of the latest draft that was saved on top of it
  version INTEGER NOT NULL        -- the release of the config that has the result; 0 until one of these is published
) STRICT;
CREATE INDEX promotion_of_config ON promotion (key);
CREATE INDEX promotion_of_source ON promotion (source);
