
-- The environments in which the application's access keys reveal the secrets of the shared application, one per line.
ALTER TABLE application ADD COLUMN shared_secrets TEXT NOT NULL DEFAULT '';
-- Whether its creator could reveal the secrets of the shared application. Existing access keys keep reading them.
ALTER TABLE access_key ADD COLUMN shared_secrets INTEGER NOT NULL DEFAULT 1;

-- When the provider of single sign-on or the directory last vouched for the account; 0 for a local user.
ALTER TABLE user ADD COLUMN confirmed INTEGER NOT NULL DEFAULT 0;
-- For single sign-on that was the last login. The directory has been asked all along.
UPDATE user SET confirmed = created WHERE account <> '';
UPDATE user SET confirmed = max(confirmed, login.time)
  FROM (SELECT actor, max(time) AS time FROM attempt WHERE action = 'login' AND outcome = 'done' GROUP BY actor) login
  WHERE login.actor = user.name AND account <> '';
UPDATE user SET confirmed = max(confirmed, coalesce((SELECT time FROM audit ORDER BY id DESC LIMIT 1), 0),
                                coalesce((SELECT time FROM attempt ORDER BY id DESC LIMIT 1), 0))
  WHERE account LIKE 'ldap:%';

-- === References to environments and applications ===

-- Everything in effect that names an environment or an application; '' where it names none. History, revoked access
-- keys and closed change requests outlive what they name, and are not listed.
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
    UNION ALL SELECT 'gray_release', key FROM gray_release
    UNION ALL SELECT 'change_request', key FROM change_content JOIN change_request ON number = request
              WHERE status IN ('open', 'sent_back')
    UNION ALL SELECT 'schema', pattern FROM json_schema),
  head (kind, key, environment, rest) AS (
    SELECT kind, key, substr(key, 1, instr(key, '/') - 1), substr(key, instr(key, '/') + 1) FROM address),
  scope (kind, key, environment, application) AS (
    SELECT kind, key, environment, substr(rest, 1, instr(rest, '/') - 1) FROM head)
SELECT kind, name, iif(is_environment, item, ''), iif(is_environment, '', item) FROM line WHERE item <> ''
UNION ALL SELECT kind, key, iif(kind = 'schema' AND instr(environment, '*'), '', environment),
                 iif(kind = 'schema' AND instr(application, '*'), '', application) FROM scope
UNION ALL SELECT 'access_key', id, environment, '' FROM access_key WHERE NOT revoked
UNION ALL SELECT 'change_request', number, environment, '' FROM change_request WHERE status IN ('open', 'sent_back')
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

-- Apollo's clients ignore the case of an application's name, so such a name is not free either.
CREATE INDEX application_ignoring_case ON application (name COLLATE NOCASE);

-- Version 1 did not check all references. Creating what they name keeps them working, and keeps teams from taking it.
INSERT INTO environment (name, description, revision, created)
SELECT DISTINCT environment, '', (SELECT revision FROM position),
       ifnull((SELECT time FROM audit ORDER BY id DESC LIMIT 1), 0)
FROM reference WHERE environment <> '' AND environment NOT IN (SELECT name FROM environment);
INSERT INTO application (name, team, description, revision, created)
SELECT DISTINCT application, '', '', (SELECT revision FROM position),
       ifnull((SELECT time FROM audit ORDER BY id DESC LIMIT 1), 0)
FROM dangling_reference;
