-- 1 if the environment refuses configs of applications that are missing or undeclared.
ALTER TABLE environment ADD COLUMN declared_applications_only INTEGER NOT NULL DEFAULT 0;
-- 1 if the application was created only by being named. Nothing is known of older ones, so they count as declared.
ALTER TABLE application ADD COLUMN undeclared INTEGER NOT NULL DEFAULT 0;
-- The latest change of a team's application can be rolled back at once if both are 1.
ALTER TABLE environment ADD COLUMN allow_quick_rollback INTEGER NOT NULL DEFAULT 0;
ALTER TABLE team_rule ADD COLUMN quick_rollback INTEGER NOT NULL DEFAULT 0;
