-- The state of a node. Only committed commands change it, so that all nodes have the same rows.
--
-- Times are Unix milliseconds. A key is environment/application/cluster/name. Flags are 0 or 1. Unless a comment says
-- otherwise, `revision` is that of the commit that changed the row last. Some statements insert values by position,
-- so the order of the columns matters.

-- === Position in the log ===

CREATE TABLE position (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  applied INTEGER NOT NULL,           -- Raft index of the newest command in this file
  applied_crc INTEGER NOT NULL,       -- CRC-32 of that command
  revision INTEGER NOT NULL,
  cluster_id TEXT NOT NULL,
  version INTEGER NOT NULL DEFAULT 1, -- of the commands that the cluster may use: src/store/state/command_version.h
  running_hash INTEGER NOT NULL       -- of the results of all commands; the nodes compare it
) STRICT;
INSERT INTO position VALUES (1, 0, 0, 0, '', 1, 0);

-- src/store/state/restore/timeline.h. The last row is the current timeline.
CREATE TABLE timeline (
  number INTEGER PRIMARY KEY,
  id TEXT NOT NULL,
  ended INTEGER NOT NULL
) STRICT;
INSERT INTO timeline VALUES (1, '', 0);

-- The restores that have published configs again. The history before each is complete up to its backup.
CREATE TABLE restore (
  revision INTEGER PRIMARY KEY,
  backup_revision INTEGER NOT NULL,
  backup_time INTEGER NOT NULL
) STRICT;

-- A clock that is equal on all nodes (src/store/state/cluster_clock.h): the latest revision and audit record at some times.
CREATE TABLE elapsed (
  ms INTEGER PRIMARY KEY,
  revision INTEGER NOT NULL,
  audit INTEGER NOT NULL  -- the newest id of the audit log
) STRICT;

-- The position of the archive, as reported by the leader: only history that the archive has is deleted. Without an
-- archive (used = 0) there is no such limit.
CREATE TABLE archived (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  used INTEGER NOT NULL,
  release INTEGER NOT NULL,  -- the newest release.id that it has
  audit INTEGER NOT NULL     -- the newest id of the audit log that it has
) STRICT;
INSERT INTO archived VALUES (1, 0, 0, 0);

-- Numbers up to these may have been used by data that a restore has replaced. New numbers are higher.
CREATE TABLE number_floor (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  version INTEGER NOT NULL,         -- of any config
  change_request INTEGER NOT NULL,  -- change_request.number
  release INTEGER NOT NULL          -- release.id
) STRICT;
INSERT INTO number_floor VALUES (1, 0, 0, 0);

-- The outcomes of requests, for idempotency keys, oldest first; sequences have no gaps. A map in memory finds them
-- (src/store/state/apply/idempotency_store.h): an index over random ids would write one page for each request.
CREATE TABLE answered (
  sequence INTEGER PRIMARY KEY,
  actor TEXT NOT NULL,
  request_id TEXT NOT NULL,
  fingerprint INTEGER NOT NULL,     -- of the request, plus the type of its command
  time INTEGER NOT NULL,
  outcome BLOB NOT NULL,            -- log.Outcome
  clock INTEGER NOT NULL DEFAULT 0  -- for its age: a clock of the log, which does not jump with a leader's clock
) STRICT;

-- === Environments, applications and clusters ===

CREATE TABLE environment (
  name TEXT PRIMARY KEY,
  description TEXT NOT NULL,
  revision INTEGER NOT NULL,
  created INTEGER NOT NULL,
  ordinal INTEGER NOT NULL DEFAULT 0,        -- its place in lists; 0: not set
  color TEXT NOT NULL DEFAULT '',
  production INTEGER NOT NULL DEFAULT 0,
  refuse_warnings TEXT NOT NULL DEFAULT '',  -- codes of warnings that prevent a publish, separated by commas
  approvals INTEGER NOT NULL DEFAULT 0,      -- the number that a change needs
  freezes BLOB NOT NULL DEFAULT x'',         -- times without changes: log.Freezes
  steps TEXT NOT NULL DEFAULT '',            -- required for each change, as in gray_release; '': none
  exempt TEXT NOT NULL DEFAULT ''            -- applications, one on each line
) STRICT, WITHOUT ROWID;

CREATE TABLE application (
  name TEXT PRIMARY KEY,
  team TEXT NOT NULL,               -- '': none
  description TEXT NOT NULL,
  revision INTEGER NOT NULL,
  created INTEGER NOT NULL,
  readers TEXT NOT NULL DEFAULT '',  -- the parsers that read its configs (src/documents/lint/check.h), separated by commas
  config_teams TEXT NOT NULL DEFAULT '',  -- of the shared application: a line "team/name" for each config that a team owns
  anonymous_read TEXT NOT NULL DEFAULT ''  -- the environments in which it is read without a credential, one on each line
) STRICT, WITHOUT ROWID;

-- Its environment and its application always exist.
CREATE TABLE cluster (
  environment TEXT NOT NULL,
  application TEXT NOT NULL,
  name TEXT NOT NULL,
  description TEXT NOT NULL,
  revision INTEGER NOT NULL,
  created INTEGER NOT NULL,
  PRIMARY KEY (environment, application, name)
) STRICT, WITHOUT ROWID;

-- === Configs ===

-- The latest release of each config. Rows are never deleted: a deleted config points to its tombstone.
CREATE TABLE config (
  key TEXT PRIMARY KEY,
  number INTEGER NOT NULL,             -- stands for the key in `release`
  version INTEGER NOT NULL,
  deleted INTEGER NOT NULL,
  release INTEGER NOT NULL,            -- release.id
  created INTEGER NOT NULL DEFAULT 0,  -- the revision of its first release since the last deletion
  flags INTEGER NOT NULL DEFAULT 0     -- a number that clients store with it
) STRICT, WITHOUT ROWID;
-- The change feed reads releases in their own order (src/store/state/feed/change_feed.h), and needs their keys.
CREATE UNIQUE INDEX config_by_number ON config (number);

-- Releases and tombstones, in order of commit; the oldest versions of a config are deleted. A tombstone has the version
-- of the release that it ends.
-- The releases of a config differ in their revisions, except for the history that a migration brings.
CREATE TABLE release (
  id INTEGER PRIMARY KEY,
  config INTEGER NOT NULL,                    -- config.number
  version INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  deleted INTEGER NOT NULL,
  format TEXT NOT NULL,
  secret INTEGER NOT NULL,                    -- the content is encrypted
  md5 TEXT NOT NULL,
  sha256 TEXT NOT NULL,
  author TEXT NOT NULL,
  comment TEXT NOT NULL,
  time INTEGER NOT NULL,
  rolled_back_from INTEGER,                   -- a version
  size INTEGER NOT NULL,
  draft_author TEXT NOT NULL DEFAULT '',      -- the author of the draft, if another user published it
  warnings TEXT NOT NULL DEFAULT '',          -- JSON: the warnings when it was published
  change_request INTEGER NOT NULL DEFAULT 0,  -- change_request.number; 0: none
  emergency TEXT NOT NULL DEFAULT '',         -- the reason of an emergency change
  source TEXT NOT NULL DEFAULT '',            -- JSON: repository, commit and run; '': not from a pipeline
  declared_type TEXT NOT NULL DEFAULT '',     -- Nacos' type if it is not the format; 'apollo' for a namespace of Apollo
  encrypted_data_key TEXT NOT NULL DEFAULT '',  -- of a content that a client of Nacos has encrypted
  content BLOB NOT NULL                       -- empty if `compressed_content` has it; last, so that lists skip it
) STRICT;
CREATE INDEX release_of_config ON release (config, version);

-- The larger contents of releases without encrypted parts: src/store/state/tables/compressed_contents.h. The rows differ
-- between nodes.
CREATE TABLE compressed_content (
  id INTEGER PRIMARY KEY,       -- release.id
  base INTEGER NOT NULL,        -- the next release of the config, whose content is the prefix of the frame; 0: none
  dependents INTEGER NOT NULL,  -- at most so many older contents are read through this one
  frame BLOB NOT NULL           -- zstd
) STRICT;

-- What each revision has changed, by application: src/store/state/apply/change_log.h. A row stands for releases with
-- consecutive ids in one application, or for a change of one gray release.
CREATE TABLE change_log (
  revision INTEGER NOT NULL,
  part INTEGER NOT NULL,            -- the order within the revision
  environment TEXT NOT NULL,
  application TEXT NOT NULL,
  time INTEGER NOT NULL,
  author TEXT NOT NULL,
  action TEXT NOT NULL,             -- as in the audit log
  emergency TEXT NOT NULL,
  change_request INTEGER NOT NULL,
  first_id INTEGER NOT NULL,        -- release.id; 0: no release was made
  configs INTEGER NOT NULL,
  gray_key TEXT NOT NULL,           -- the config, if no release was made
  gray_name TEXT NOT NULL,
  gray_share INTEGER NOT NULL,
  comment TEXT NOT NULL,
  failed_key TEXT NOT NULL,         -- the config that harms instances, or whose gray release was stopped; '': none
  failure TEXT NOT NULL,            -- why
  inconclusive INTEGER NOT NULL,    -- as in the command RecordFailure
  PRIMARY KEY (revision, part)
) STRICT, WITHOUT ROWID;
CREATE INDEX change_log_of_application ON change_log (environment, application, revision);
CREATE INDEX change_log_emergencies ON change_log (revision) WHERE emergency <> '';
CREATE INDEX change_log_of_gray ON change_log (revision) WHERE first_id = 0;

-- The release that the last import from another product has made, or has found equal. The next such import compares with
-- it, to tell changes that were made here from changes in the source.
CREATE TABLE imported (
  key TEXT PRIMARY KEY,
  revision INTEGER NOT NULL,  -- release.revision
  sha256 TEXT NOT NULL,       -- release.sha256, which outlives the release
  source TEXT NOT NULL        -- src/model/migration.h
) STRICT, WITHOUT ROWID;

-- What migrations have brought beside configs. A mark outlives its object, so a repetition does not bring that back.
CREATE TABLE import_mark (
  name TEXT PRIMARY KEY,
  value TEXT NOT NULL
) STRICT, WITHOUT ROWID;

-- Configs that a pipeline has found equal to its files: src/store/state/apply/pipeline_marks.h.
CREATE TABLE pipeline_mark (
  key TEXT PRIMARY KEY,
  revision INTEGER NOT NULL  -- the files have all that people did to the config until then
) STRICT, WITHOUT ROWID;

CREATE TABLE draft (
  key TEXT PRIMARY KEY,
  format TEXT NOT NULL,
  base_version INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  md5 TEXT NOT NULL,
  author TEXT NOT NULL,
  time INTEGER NOT NULL,
  size INTEGER NOT NULL,
  content BLOB NOT NULL,             -- always encrypted
  secret INTEGER NOT NULL DEFAULT 0  -- its config becomes secret when it is published
) STRICT;

-- The keyring that encrypts secret configs and drafts: src/store/encryption/keyring.h. One row, from the first command on.
CREATE TABLE keyring (
  number INTEGER PRIMARY KEY,  -- grows with each change, and with each command that may have used an older key
  wrapped BLOB NOT NULL        -- empty after a restore with another encryption key, until the leader replaces it
) STRICT;

-- The public keys with which observers verify tokens: src/server/identity/token.h. The leader stores those of its settings.
CREATE TABLE token_key (
  public_key TEXT PRIMARY KEY  -- Ed25519, in base64url
) STRICT;

-- JSON Schemas that published configs must satisfy, by patterns of their addresses.
CREATE TABLE json_schema (
  pattern TEXT PRIMARY KEY,
  revision INTEGER NOT NULL,
  author TEXT NOT NULL,
  time INTEGER NOT NULL,
  content TEXT NOT NULL
) STRICT;

-- The keys inside configs that belong to their environment, and that a promotion does not copy.
CREATE TABLE environment_keys (
  application TEXT PRIMARY KEY,  -- '': all applications; without that row, the default patterns apply
  patterns TEXT NOT NULL,        -- one per line
  revision INTEGER NOT NULL
) WITHOUT ROWID;

-- Names that clients of other products send, and the names here: src/model/name_mappings.h.
CREATE TABLE name_mapping (
  kind TEXT NOT NULL,  -- such as 'nacos-group'
  name TEXT NOT NULL,
  target TEXT NOT NULL,
  revision INTEGER NOT NULL,
  PRIMARY KEY (kind, name)
) STRICT, WITHOUT ROWID;

-- The latest changes of name_mapping. A target is '' if there is no mapping.
CREATE TABLE mapping_change (
  id INTEGER PRIMARY KEY,
  revision INTEGER NOT NULL,
  time INTEGER NOT NULL,
  kind TEXT NOT NULL,
  name TEXT NOT NULL,
  old_target TEXT NOT NULL
) STRICT;

-- === Change requests and gray releases ===

-- Configs of one environment that are reviewed and published together.
CREATE TABLE change_request (
  number INTEGER PRIMARY KEY,
  environment TEXT NOT NULL,
  status TEXT NOT NULL,       -- 'open', 'sent_back', 'published' or 'withdrawn'
  author TEXT NOT NULL,
  created INTEGER NOT NULL,
  updated INTEGER NOT NULL,
  revision INTEGER NOT NULL,  -- of the commit that set its contents
  due INTEGER NOT NULL,       -- when the leader publishes it; 0: it is not scheduled
  body BLOB NOT NULL,         -- log.ChangeRequest
  owner TEXT NOT NULL         -- whose quotas it uses: src/server/identity/quota_owner.h
) STRICT;
CREATE INDEX change_request_due ON change_request (due) WHERE due <> 0;
CREATE INDEX change_request_open ON change_request (owner) WHERE status IN ('open', 'sent_back');

-- Comments, reviews and the other events of change requests.
CREATE TABLE change_event (
  request INTEGER NOT NULL,   -- change_request.number
  sequence INTEGER NOT NULL,  -- from 1, for each change request
  what TEXT NOT NULL,
  event BLOB NOT NULL,        -- log.ChangeRequest.Event
  PRIMARY KEY (request, sequence)
) STRICT;

-- The proposed contents of change requests that are not published. A deletion has no row.
CREATE TABLE change_content (
  request INTEGER NOT NULL,  -- change_request.number
  key TEXT NOT NULL,
  content BLOB NOT NULL,     -- encrypted like a draft
  PRIMARY KEY (request, key)
) STRICT;

-- Content that some instances of a config get first (src/model/gray.h). A gray release ends when it is promoted or
-- abandoned, or when its config is deleted.
CREATE TABLE gray_release (
  key TEXT NOT NULL,
  name TEXT NOT NULL,
  number INTEGER NOT NULL,                    -- the revision that started it: their order
  revision INTEGER NOT NULL,
  content_revision INTEGER NOT NULL,          -- of the commit that gave it this content
  base_version INTEGER NOT NULL,              -- the version that was published then
  rule TEXT NOT NULL,                         -- JSON
  steps TEXT NOT NULL,                        -- JSON; '': none
  due INTEGER NOT NULL,                       -- the time of the next step; 0: none
  held INTEGER NOT NULL,                      -- the steps are paused
  problem TEXT NOT NULL,
  format TEXT NOT NULL,
  secret INTEGER NOT NULL,
  md5 TEXT NOT NULL,
  sha256 TEXT NOT NULL,
  author TEXT NOT NULL,
  comment TEXT NOT NULL,
  started INTEGER NOT NULL,
  size INTEGER NOT NULL,
  content BLOB NOT NULL,
  change_request INTEGER NOT NULL DEFAULT 0,  -- whose contents it has, and whose approvals count; 0: none
  reviewed INTEGER NOT NULL DEFAULT 0,        -- the revision of these contents
  content_id INTEGER NOT NULL DEFAULT 0,      -- equal for equal contents of a config: instances are notified of a change
  steps_by TEXT NOT NULL DEFAULT '',          -- the user or access key that set or resumed the steps; '': no steps
  started_by TEXT NOT NULL DEFAULT '',        -- `author` wrote the content
  draft INTEGER NOT NULL DEFAULT 0,           -- of a rollout: the revision of the draft that its promotion discards
  warnings TEXT NOT NULL DEFAULT '',          -- of a rollout: for its release
  migration TEXT NOT NULL DEFAULT '',         -- of a rollout: imported.source for its release; '': none
  source TEXT NOT NULL DEFAULT '',            -- as in release
  PRIMARY KEY (key, name)
) STRICT;

-- The history of gray releases: src/store/state/gray/gray_periods.h. A row has one content and one rule.
CREATE TABLE gray_period (
  key TEXT NOT NULL,
  name TEXT NOT NULL,
  revision INTEGER NOT NULL,  -- that began the period
  time INTEGER NOT NULL,
  begun INTEGER NOT NULL,     -- gray_release.number
  content INTEGER NOT NULL,   -- gray_content.revision
  rule TEXT NOT NULL,
  ended INTEGER NOT NULL,     -- a revision; 0: it lasts
  ended_time INTEGER NOT NULL,
  ended_how TEXT NOT NULL,    -- an action of the audit log
  ended_by TEXT NOT NULL,
  PRIMARY KEY (key, revision, name)
) STRICT, WITHOUT ROWID;
CREATE INDEX gray_period_by_end ON gray_period (key, ended);

-- Each content that a gray release has had. It stays as long as one of its periods.
CREATE TABLE gray_content (
  key TEXT NOT NULL,
  revision INTEGER NOT NULL,  -- gray_release.content_revision
  name TEXT NOT NULL,
  base_version INTEGER NOT NULL,
  format TEXT NOT NULL,
  secret INTEGER NOT NULL,
  md5 TEXT NOT NULL,
  sha256 TEXT NOT NULL,
  author TEXT NOT NULL,
  comment TEXT NOT NULL,
  time INTEGER NOT NULL,
  change_request INTEGER NOT NULL,
  size INTEGER NOT NULL,
  source TEXT NOT NULL,
  content BLOB NOT NULL,
  PRIMARY KEY (key, revision)
) STRICT;

-- Which instances got which content since when. For configs that have had a gray release since their latest release.
CREATE TABLE gray_history (
  key TEXT PRIMARY KEY,
  revision INTEGER NOT NULL,
  history TEXT NOT NULL
) STRICT, WITHOUT ROWID;

-- === Users and access keys ===

CREATE TABLE user (
  name TEXT PRIMARY KEY,
  display_name TEXT NOT NULL,
  password_hash BLOB NOT NULL,  -- encrypted for the voters; empty: no password
  disabled INTEGER NOT NULL,
  created INTEGER NOT NULL,
  -- The revision at which all tokens of the user last ended. A token is valid while it contains this number. It is not
  -- a time, because the clocks of nodes differ.
  token_epoch INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  account TEXT NOT NULL DEFAULT '',     -- identifies it at the provider of single sign-on or in the directory; '': none
  group_names TEXT NOT NULL DEFAULT '',  -- of that account, sorted, one per line
  password_reset INTEGER NOT NULL DEFAULT 0,  -- when the password was set on the machine of a node; 0: it was not
  disabled_by_directory INTEGER NOT NULL DEFAULT 0
) STRICT, WITHOUT ROWID;

CREATE TABLE role_grant (
  user TEXT NOT NULL,
  role TEXT NOT NULL,
  environment TEXT NOT NULL,  -- '': any; the same in the next two columns
  application TEXT NOT NULL,
  team TEXT NOT NULL,
  PRIMARY KEY (user, role, environment, application, team)
) STRICT, WITHOUT ROWID;

-- Its revision also changes with its rows in the next three tables.
CREATE TABLE team (
  name TEXT PRIMARY KEY,
  description TEXT NOT NULL,
  revision INTEGER NOT NULL,
  created INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE team_member (
  team TEXT NOT NULL,
  is_group INTEGER NOT NULL,  -- 0: a user that exists
  name TEXT NOT NULL,
  admin INTEGER NOT NULL,
  PRIMARY KEY (team, is_group, name)
) STRICT, WITHOUT ROWID;
CREATE INDEX team_member_by_name ON team_member (is_group, name);

-- The roles of all members of the team `holder`. The other columns are those of role_grant.
CREATE TABLE team_grant (
  holder TEXT NOT NULL,
  role TEXT NOT NULL,
  environment TEXT NOT NULL,
  application TEXT NOT NULL,
  team TEXT NOT NULL,
  PRIMARY KEY (holder, role, environment, application, team)
) STRICT, WITHOUT ROWID;

-- What a team requires in addition to an environment, with the columns of that table. No row: nothing.
CREATE TABLE team_rule (
  team TEXT NOT NULL,
  environment TEXT NOT NULL,
  approvals INTEGER NOT NULL,
  freezes BLOB NOT NULL,
  steps TEXT NOT NULL,
  PRIMARY KEY (team, environment)
) STRICT, WITHOUT ROWID;

CREATE TABLE access_key (
  id TEXT PRIMARY KEY,
  secret_hash TEXT NOT NULL,
  description TEXT NOT NULL,
  applications TEXT NOT NULL,          -- one per line; '': all
  environment TEXT NOT NULL,           -- '': all
  addresses TEXT NOT NULL,             -- one range per line
  expires INTEGER,
  revoked INTEGER NOT NULL,
  created_by TEXT NOT NULL,
  created INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  sealed BLOB NOT NULL DEFAULT x'',    -- the key itself, encrypted
  role TEXT NOT NULL,                  -- 'viewer' can read, 'publisher' can also publish
  secrets INTEGER NOT NULL,            -- reads secret configs
  delegated INTEGER NOT NULL,          -- created with the role `keys`: valid only while its creator has its permissions
  name TEXT NOT NULL,
  last_used INTEGER NOT NULL,          -- 0: never. The nodes know later uses: server/service/access/key_usage.h
  warned INTEGER NOT NULL              -- the audit log has its record key.expiring
) STRICT, WITHOUT ROWID;

-- Only a limited number is stored for each user; above it, all tokens of the user end.
CREATE TABLE revoked_token (
  id TEXT PRIMARY KEY,
  user TEXT NOT NULL,
  expires INTEGER NOT NULL,
  revision INTEGER NOT NULL DEFAULT 0  -- of the revocation; `elapsed` gives its age
) STRICT, WITHOUT ROWID;
CREATE INDEX revoked_token_of_user ON revoked_token (user);
CREATE INDEX revoked_token_by_expiry ON revoked_token (expires);

-- === Audit log ===
-- Two tables share the ids. src/store/state/apply/audit_quotas.h says which rows are deleted.

-- Changes.
CREATE TABLE audit (
  id INTEGER PRIMARY KEY,
  time INTEGER NOT NULL,
  actor TEXT NOT NULL,
  address TEXT NOT NULL,
  request_id TEXT NOT NULL,
  action TEXT NOT NULL,
  target TEXT NOT NULL,
  outcome TEXT NOT NULL,
  message TEXT NOT NULL,
  before TEXT NOT NULL,  -- a JSON object, or ''; so is `after`
  after TEXT NOT NULL,
  revision INTEGER NOT NULL,
  node TEXT NOT NULL,    -- that has made the record
  share TEXT NOT NULL    -- audit_share.name
) STRICT;

-- Records without a change: logins, reveals and refusals.
CREATE TABLE attempt (
  id INTEGER PRIMARY KEY,
  time INTEGER NOT NULL,
  actor TEXT NOT NULL,
  address TEXT NOT NULL,
  request_id TEXT NOT NULL,
  action TEXT NOT NULL,
  target TEXT NOT NULL,
  outcome TEXT NOT NULL,
  message TEXT NOT NULL,
  after TEXT NOT NULL,
  count INTEGER NOT NULL,  -- of equal attempts that it stands for
  node TEXT NOT NULL,
  share TEXT NOT NULL
) STRICT;

-- The number of rows of each share.
CREATE TABLE audit_share (
  name TEXT PRIMARY KEY,  -- '': the rows that are deleted only by age
  records INTEGER NOT NULL,
  oldest INTEGER NOT NULL  -- none of them has a lower id
) STRICT, WITHOUT ROWID;

-- The last record that each node has sent from its journal: src/server/service/audit/audit_journal.h.
CREATE TABLE journal_position (
  node TEXT PRIMARY KEY,
  journal TEXT NOT NULL,
  number INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- === Notifications (src/server/notifications) ===

CREATE TABLE subscription (
  name TEXT PRIMARY KEY,
  environment TEXT NOT NULL,  -- '': any; the same for the application
  application TEXT NOT NULL,
  events TEXT NOT NULL,       -- separated by commas
  form TEXT NOT NULL,
  language TEXT NOT NULL,
  shows_values INTEGER NOT NULL,
  address BLOB NOT NULL,      -- encrypted, as is the secret
  secret BLOB NOT NULL,
  created_by TEXT NOT NULL,
  created INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  made INTEGER NOT NULL,      -- the revision that created it
  position INTEGER NOT NULL,  -- audit.id up to which all records are delivered, given up or not selected
  until INTEGER NOT NULL,     -- audit.id at which it ends, because its environment or application was deleted; 0: none
  attempts INTEGER NOT NULL,  -- failed attempts to send the current message
  failing_since INTEGER NOT NULL,
  failure TEXT NOT NULL,
  owner TEXT NOT NULL         -- the user who set its address or resumed it; it is paused without this user
) STRICT, WITHOUT ROWID;

-- The latest messages of each subscription, and those that were given up.
CREATE TABLE delivery (
  subscription TEXT NOT NULL,
  first INTEGER NOT NULL,  -- audit.id of the first and the last record in the message
  last INTEGER NOT NULL,
  changes INTEGER NOT NULL,
  action TEXT NOT NULL,
  target TEXT NOT NULL,
  state TEXT NOT NULL,     -- delivered, failed, or waiting to be sent again
  time INTEGER NOT NULL,
  attempts INTEGER NOT NULL,
  status INTEGER NOT NULL,
  took INTEGER NOT NULL,   -- milliseconds
  answer TEXT NOT NULL,
  PRIMARY KEY (subscription, first)
) STRICT, WITHOUT ROWID;
