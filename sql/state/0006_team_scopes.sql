-- Access keys and subscriptions for the applications of a team. '' means none; otherwise they name no application.
ALTER TABLE access_key ADD COLUMN team TEXT NOT NULL DEFAULT '';
ALTER TABLE subscription ADD COLUMN team TEXT NOT NULL DEFAULT '';

-- Like the view `reference`, for teams. A team cannot be deleted while it is listed here.
CREATE VIEW team_reference (kind, name, team) AS
SELECT 'access_key', id, team FROM access_key WHERE team <> '' AND NOT revoked
UNION ALL SELECT 'subscription', name, team FROM subscription WHERE team <> '' AND until = 0;

-- Every command leaves this empty.
DROP VIEW dangling_reference;
CREATE VIEW dangling_reference AS
SELECT * FROM reference
WHERE (environment <> '' AND environment NOT IN (SELECT name FROM environment))
   OR (application <> '' AND application NOT IN (SELECT name FROM application))
UNION ALL SELECT kind, name, '', 'team ' || team FROM team_reference WHERE team NOT IN (SELECT name FROM team);
