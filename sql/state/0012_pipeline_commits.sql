-- The columns are the members of PipelineCommit (src/model/pipeline_commit.h).
CREATE TABLE pipeline_commit (
  pipeline TEXT NOT NULL,
  scope TEXT NOT NULL,
  reach TEXT NOT NULL,
  hash TEXT NOT NULL,
  time INTEGER NOT NULL,
  owner TEXT NOT NULL,  -- whose quota it uses
  recorded INTEGER NOT NULL,
  predecessors TEXT NOT NULL,  -- one on each line
  PRIMARY KEY (pipeline, scope, reach)
) STRICT;
CREATE INDEX pipeline_commit_of_owner ON pipeline_commit (owner, recorded);

-- Of the result of a promotion that went into a file instead of a draft; otherwise ''.
ALTER TABLE promotion ADD COLUMN sha256 TEXT NOT NULL DEFAULT '';
