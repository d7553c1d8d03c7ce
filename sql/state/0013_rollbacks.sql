-- Finds the changes that a rollback has undone.
CREATE INDEX change_by_rollback ON change (rolled_back_by) WHERE rolled_back_by <> 0;
