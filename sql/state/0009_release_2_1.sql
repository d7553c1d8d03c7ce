-- The team that gave the role to its member. The role ends with that membership. '': no team did.
ALTER TABLE role_grant ADD COLUMN given_by TEXT NOT NULL DEFAULT '';

-- How far the leader has encrypted the history of secrets: src/server/node/leader/history_concealment.h. Starting at 0
-- makes it look at all that earlier versions have stored.
CREATE TABLE concealment (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  release INTEGER NOT NULL,    -- release.id: the secrets of the releases up to it are in no earlier content
  generation INTEGER NOT NULL  -- grows with each command that has replaced clear text
) STRICT;
INSERT INTO concealment VALUES (1, 0, 0);

-- 1 if the environment refuses configs of applications that are missing or undeclared.
ALTER TABLE environment ADD COLUMN declared_applications_only INTEGER NOT NULL DEFAULT 0;
-- 1 if the application was created only by being named. Nothing is known of older ones, so they count as declared.
ALTER TABLE application ADD COLUMN undeclared INTEGER NOT NULL DEFAULT 0;
-- The latest change of a team's application can be rolled back at once if both are 1.
ALTER TABLE environment ADD COLUMN allow_quick_rollback INTEGER NOT NULL DEFAULT 0;
ALTER TABLE team_rule ADD COLUMN quick_rollback INTEGER NOT NULL DEFAULT 0;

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

-- Finds the changes that a rollback has undone.
CREATE INDEX change_by_rollback ON change (rolled_back_by) WHERE rolled_back_by <> 0;

-- A rollback finds the changes that it undoes in the index alone. In the table, each release is on another page.
DROP INDEX release_of_config;
CREATE INDEX release_of_config ON release (config, version, id, change);
