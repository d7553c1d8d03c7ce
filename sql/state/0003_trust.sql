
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
