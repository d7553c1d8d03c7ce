-- The archive: all releases and audit records that ever existed, in their own schema. Only the leader writes it, in
-- batches; each batch is one transaction that also updates the position. Only a rotation changes rows. Numbers (id) are
-- those of the state, equal on all nodes.

CREATE TABLE position (
  one boolean PRIMARY KEY DEFAULT true CHECK (one),
  cluster_id text NOT NULL,
  release bigint NOT NULL DEFAULT 0,         -- everything up to it is here; so below
  audit bigint NOT NULL DEFAULT 0,
  revision bigint NOT NULL DEFAULT 0,
  release_written bigint NOT NULL DEFAULT 0, -- the newest that ever was: beyond `release` while the archive is rebuilt
  audit_written bigint NOT NULL DEFAULT 0,
  written timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE environment (
  name text PRIMARY KEY,
  description text NOT NULL,
  revision bigint NOT NULL,
  created timestamptz NOT NULL
);
CREATE TABLE application (
  name text PRIMARY KEY,
  team text NOT NULL,
  description text NOT NULL,
  revision bigint NOT NULL,
  created timestamptz NOT NULL
);
CREATE TABLE cluster (
  environment text NOT NULL,
  application text NOT NULL,
  name text NOT NULL,
  description text NOT NULL,
  revision bigint NOT NULL,
  created timestamptz NOT NULL,
  PRIMARY KEY (environment, application, name)
);

-- The latest release of each config; for a deleted one its tombstone.
CREATE TABLE config (
  key text PRIMARY KEY,
  environment text NOT NULL,
  application text NOT NULL,
  cluster text NOT NULL,
  name text NOT NULL,
  version bigint NOT NULL,
  revision bigint NOT NULL,
  deleted boolean NOT NULL,
  release bigint NOT NULL                    -- release.id
);

-- Releases and tombstones. A tombstone has the version of the release that it ends, and no content.
CREATE TABLE release (
  id bigint PRIMARY KEY,
  key text NOT NULL,
  version bigint NOT NULL,
  revision bigint NOT NULL,
  deleted boolean NOT NULL,
  format text NOT NULL,
  secret boolean NOT NULL,
  md5 text NOT NULL,
  sha256 text NOT NULL,
  author text NOT NULL,
  comment text NOT NULL,
  time timestamptz NOT NULL,
  rolled_back_from bigint,                   -- a version
  size bigint NOT NULL,
  draft_author text NOT NULL DEFAULT '',     -- the author of the draft, if another user published it
  warnings text NOT NULL DEFAULT '',         -- JSON: the warnings when it was published
  change_request bigint NOT NULL DEFAULT 0,  -- its number; 0: none
  emergency text NOT NULL DEFAULT '',        -- the reason of an emergency change
  source text NOT NULL DEFAULT '',           -- JSON: repository, commit and run; '': not from a pipeline
  declared_type text NOT NULL DEFAULT '',    -- Nacos' type if it is not the format; 'apollo' for a namespace of Apollo
  encrypted_data_key text NOT NULL DEFAULT '',  -- of a content that a client of Nacos has encrypted
  content bytea NOT NULL                     -- convert_from(content, 'UTF8') shows it as text
);
CREATE INDEX release_of_config ON release (key, id);
CREATE INDEX release_by_time ON release USING brin (time);

-- Each content that a gray release has had. A row is written again when the content is no longer served.
CREATE TABLE gray_content (
  key text NOT NULL,
  revision bigint NOT NULL,                  -- in which the gray release got it
  name text NOT NULL,                        -- of the gray release
  status text NOT NULL,                      -- 'running', 'replaced', 'promoted' or 'abandoned'
  base_version bigint NOT NULL,              -- the release on which it is based
  format text NOT NULL,
  secret boolean NOT NULL,
  md5 text NOT NULL,
  sha256 text NOT NULL,
  author text NOT NULL,
  comment text NOT NULL,
  time timestamptz NOT NULL,
  size bigint NOT NULL,
  change_request bigint NOT NULL,
  source text NOT NULL,
  content bytea NOT NULL,
  PRIMARY KEY (key, revision)
);

-- Partitions (audit_2026_11) are created as needed: old ones can be detached and dropped.
CREATE TABLE audit (
  id bigint NOT NULL,
  time timestamptz NOT NULL,
  actor text NOT NULL,
  address text NOT NULL,
  request_id text NOT NULL,
  action text NOT NULL,
  target text NOT NULL,
  outcome text NOT NULL,
  message text NOT NULL,
  before text NOT NULL,                      -- a JSON object, or ''
  after text NOT NULL,
  revision bigint NOT NULL,                  -- 0: nothing was changed
  count bigint NOT NULL,                     -- of equal attempts that it stands for
  node text NOT NULL,                        -- that has made the record
  PRIMARY KEY (id, time)
) PARTITION BY RANGE (time);
-- For frequent actors and actions, the other conditions of a query are checked in the index alone.
CREATE INDEX audit_by_actor ON audit (actor, id, action, outcome, target text_pattern_ops);
CREATE INDEX audit_by_action ON audit (action, id, outcome, target text_pattern_ops);
CREATE INDEX audit_by_outcome ON audit (outcome, id, action, actor, target text_pattern_ops) WHERE outcome <> 'done';
CREATE INDEX audit_by_target ON audit (target text_pattern_ops, id);
CREATE INDEX audit_by_time ON audit USING brin (time);
