-- An erased order keeps its row, so that a late batch cannot bring it back.
CREATE TABLE order_rows (
  key text PRIMARY KEY,
  version bigint NOT NULL,
  state jsonb
);

CREATE VIEW orders AS
  SELECT key, state->>'customer' AS customer, state->>'status' AS status,
         coalesce((state->>'cents')::bigint, 0) AS cents
  FROM order_rows WHERE state IS NOT NULL;
