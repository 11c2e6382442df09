-- SPDX-License-Identifier: Apache-2.0
-- action: NULL in the events of earlier releases.
-- position: the order in which followers get the events; see event_feed.cc. 0: not numbered yet. The events from before this
-- step keep -1, because no cursor is that old.
ALTER TABLE events
  ADD COLUMN action   VARCHAR(64) NULL DEFAULT NULL,
  ADD COLUMN position BIGINT      NOT NULL DEFAULT -1;
ALTER TABLE events ALTER COLUMN position SET DEFAULT 0;
ALTER TABLE events ADD KEY by_position (position);

-- Its only row has the highest position. The writers of events do not use it.
CREATE TABLE event_feed (
  id            INT    NOT NULL PRIMARY KEY,
  last_position BIGINT NOT NULL
);
