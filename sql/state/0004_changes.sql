-- Changes (src/model/changes/change.h) replace change requests, gray releases and the log of recent changes. The
-- columns are the members of Change, Edit and ChangeEvent. Lists have one name on each line.
-- src/store/state/sqlite/convert_to_changes.cc continues this step in the same transaction: it converts the rows of the
-- old tables, and drops those.

DROP VIEW dangling_reference;
DROP VIEW reference;
ALTER TABLE change_event RENAME TO change_request_event;
ALTER TABLE release RENAME COLUMN change_request TO change;
ALTER TABLE number_floor RENAME COLUMN change_request TO change;

CREATE TABLE change (
  number INTEGER PRIMARY KEY,
  environment TEXT NOT NULL,
  application TEXT NOT NULL,
  state TEXT NOT NULL,
  kind TEXT NOT NULL,
  title TEXT NOT NULL,
  description TEXT NOT NULL,
  author TEXT NOT NULL,
  owner TEXT NOT NULL,
  pipeline TEXT NOT NULL,
  migration TEXT NOT NULL,
  emergency TEXT NOT NULL,
  created INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  state_revision INTEGER NOT NULL,
  updated INTEGER NOT NULL,
  authors TEXT NOT NULL,
  deleted_sso_authors TEXT NOT NULL,
  reviewers TEXT NOT NULL,
  sent_back INTEGER NOT NULL,
  publish_when_approved INTEGER NOT NULL,
  publisher TEXT NOT NULL,
  publish_at INTEGER,
  supersedes TEXT NOT NULL,
  start_revision INTEGER NOT NULL,
  name TEXT NOT NULL,
  audience TEXT NOT NULL,  -- JSON, or ''; so are pinned_audience, steps, evidence and stop
  pinned_audience TEXT NOT NULL,
  precedence INTEGER NOT NULL,
  steps TEXT NOT NULL,
  tried_members TEXT NOT NULL,
  step_due INTEGER NOT NULL,
  problem TEXT NOT NULL,
  evidence TEXT NOT NULL,
  stop TEXT NOT NULL,
  report TEXT NOT NULL,  -- encrypted
  rolled_back_by INTEGER NOT NULL,
  first_release INTEGER NOT NULL,  -- release.id
  edit_count INTEGER NOT NULL,
  active INTEGER NOT NULL  -- it is open or in progress
) STRICT;
CREATE INDEX change_by_revision ON change (state_revision);
CREATE INDEX change_of_application ON change (environment, application, state_revision);
CREATE INDEX change_emergencies ON change (state_revision) WHERE emergency <> '';
CREATE INDEX change_active ON change (environment, application) WHERE active;
CREATE INDEX change_baking ON change (step_due) WHERE step_due <> 0 AND state = 'published';
CREATE INDEX change_without_releases ON change (owner, state_revision) WHERE first_release = 0;

-- A change that was made and published at once has no rows here: its edits are its releases.
CREATE TABLE change_edit (
  change INTEGER NOT NULL,
  key TEXT NOT NULL,
  remove INTEGER NOT NULL,
  format TEXT NOT NULL,
  secret INTEGER,
  masked INTEGER NOT NULL,
  size INTEGER NOT NULL,
  md5 TEXT NOT NULL,
  sha256 TEXT NOT NULL,
  author TEXT NOT NULL,
  source TEXT NOT NULL,
  base_version INTEGER NOT NULL,
  base_revision INTEGER NOT NULL,
  overwrites INTEGER NOT NULL,
  version INTEGER NOT NULL,
  content_id INTEGER NOT NULL,
  draft INTEGER NOT NULL,
  rolled_back_from INTEGER NOT NULL,
  warnings TEXT NOT NULL,
  declared_type TEXT NOT NULL,
  encrypted_data_key TEXT NOT NULL,
  flags INTEGER,
  approvals TEXT NOT NULL,
  content BLOB,  -- NULL once the change is published, or its contents are purged; last, so that lists skip it
  PRIMARY KEY (change, key)
) STRICT;
CREATE INDEX change_edit_of_config ON change_edit (key, change);

CREATE TABLE change_event (
  change INTEGER NOT NULL,
  id INTEGER NOT NULL,
  time INTEGER NOT NULL,
  user TEXT NOT NULL,
  action TEXT NOT NULL,
  text TEXT NOT NULL,
  revision INTEGER NOT NULL,
  key TEXT NOT NULL,
  line INTEGER NOT NULL,
  current_line INTEGER NOT NULL,
  thread INTEGER NOT NULL,
  quote TEXT NOT NULL,
  resolved_by TEXT NOT NULL,
  masked INTEGER NOT NULL,
  content_author TEXT NOT NULL,
  PRIMARY KEY (change, id)
) STRICT;

-- Derived from the changes in progress at the end of each command: src/store/state/changes/overlay_rows.h. The config
-- may have no row in `config`, if a change creates it or was stopped while doing so.
CREATE TABLE overlay (
  key TEXT PRIMARY KEY,
  revision INTEGER NOT NULL,
  history TEXT NOT NULL  -- OverlayHistory
) STRICT, WITHOUT ROWID;

-- One group of events replaces two.
UPDATE subscription SET events = trim(
  replace(replace(',' || events || ',', ',gray-release,', iif(instr(events, 'change-request'), ',', ',change,')),
          ',change-request,', ',change,'), ',');

-- Everything in effect that names an environment or an application; '' where it names none. History, revoked access
-- keys and ended changes outlive what they name, and are not listed.
CREATE VIEW reference (kind, name, environment, application) AS
WITH RECURSIVE
  -- Splits the columns that have one name on each line.
  line (kind, name, is_environment, item, rest) AS (
    SELECT 'access_key', id, 0, '', applications || char(10) FROM access_key WHERE NOT revoked
    UNION ALL SELECT 'exemption', name, 0, '', exempt || char(10) FROM environment
    UNION ALL SELECT 'anonymous_read', name, 1, '', anonymous_read || char(10) FROM application
    UNION ALL SELECT 'shared_secrets', name, 1, '', shared_secrets || char(10) FROM application
    UNION ALL SELECT kind, name, is_environment, substr(rest, 1, instr(rest, char(10)) - 1),
                     substr(rest, instr(rest, char(10)) + 1) FROM line WHERE rest <> ''),
  address (kind, key) AS (
    SELECT 'config', key FROM config WHERE NOT deleted
    UNION ALL SELECT 'draft', key FROM draft
    UNION ALL SELECT 'schema', pattern FROM json_schema),
  head (kind, key, environment, rest) AS (
    SELECT kind, key, substr(key, 1, instr(key, '/') - 1), substr(key, instr(key, '/') + 1) FROM address),
  scope (kind, key, environment, application) AS (
    SELECT kind, key, environment, substr(rest, 1, instr(rest, '/') - 1) FROM head)
SELECT kind, name, iif(is_environment, item, ''), iif(is_environment, '', item) FROM line WHERE item <> ''
UNION ALL SELECT kind, key, iif(kind = 'schema' AND instr(environment, '*'), '', environment),
                 iif(kind = 'schema' AND instr(application, '*'), '', application) FROM scope
UNION ALL SELECT 'access_key', id, environment, '' FROM access_key WHERE NOT revoked
UNION ALL SELECT 'change', number, environment, application FROM change WHERE active
UNION ALL SELECT 'cluster', name, environment, application FROM cluster
UNION ALL SELECT 'environment_keys', application, '', application FROM environment_keys
UNION ALL SELECT 'mapping', name, target, '' FROM name_mapping WHERE kind = 'nacos-namespace'
UNION ALL SELECT 'mapping', name, '', target FROM name_mapping WHERE kind = 'nacos-group'
UNION ALL SELECT 'role', user, environment, application FROM role_grant
UNION ALL SELECT 'subscription', name, environment, application FROM subscription WHERE until = 0
UNION ALL SELECT 'team_role', holder, environment, application FROM team_grant
UNION ALL SELECT 'team_rule', team, environment, '' FROM team_rule;

-- Every command leaves this empty.
CREATE VIEW dangling_reference AS
SELECT * FROM reference
WHERE (environment <> '' AND environment NOT IN (SELECT name FROM environment))
   OR (application <> '' AND application NOT IN (SELECT name FROM application));
