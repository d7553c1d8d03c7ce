-- 1: the key was created with the role `keys`, and is valid only while its creator has its permissions.
ALTER TABLE access_key ADD COLUMN delegated INTEGER NOT NULL DEFAULT 0;
