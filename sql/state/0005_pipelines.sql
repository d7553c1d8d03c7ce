-- The pipeline that last found the config equal to its file. It may prune the config, as if it had published it.
ALTER TABLE pipeline_mark ADD COLUMN pipeline TEXT NOT NULL DEFAULT '';
