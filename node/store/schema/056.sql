-- SPDX-License-Identifier: Apache-2.0
-- `for_jobs`: a node has made it as the network sf-jobs, so it counts against no quota.
-- `initial_reach`: its reach is derived while `reach` equals this. Release 0.6.0 reads only `reach`,
-- and a change by that release thus also ends the derivation.
ALTER TABLE networks
  ADD COLUMN for_jobs      BOOLEAN NOT NULL DEFAULT FALSE,
  ADD COLUMN initial_reach TEXT    NULL;

-- A group of an earlier release gives out members with a lease also in the network default.
ALTER TABLE instance_groups ADD COLUMN predates_job_isolation BOOLEAN NOT NULL DEFAULT TRUE;
