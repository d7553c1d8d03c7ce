-- 1 if all applications of the environment are read without a credential.
ALTER TABLE environment ADD COLUMN anonymous_read INTEGER NOT NULL DEFAULT 0;
