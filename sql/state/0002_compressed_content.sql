-- The larger contents of releases that are not secret: src/store/state/apply/compressed_contents.h. The rows differ
-- between nodes. Releases from before this step keep their contents in `release`.
CREATE TABLE compressed_content (
  id INTEGER PRIMARY KEY,       -- release.id
  base INTEGER NOT NULL,        -- the next release of the config, whose content is the prefix of the frame; 0: none
  dependents INTEGER NOT NULL,  -- at most so many older contents are read through this one
  frame BLOB NOT NULL           -- zstd
) STRICT;
