
-- The environments in which the application's access keys reveal the secrets of the shared application, one per line.
ALTER TABLE application ADD COLUMN shared_secrets TEXT NOT NULL DEFAULT '';
-- Whether its creator could reveal the secrets of the shared application. Existing access keys keep reading them.
ALTER TABLE access_key ADD COLUMN shared_secrets INTEGER NOT NULL DEFAULT 1;
