-- All visitors are the user portal. The claim `customer` of a visitor's token decides which rows that user sees.
CREATE USER portal;
GRANT SELECT ON categories, products, customers, orders, order_lines TO portal;

CREATE POLICY own ON customers TO portal
  USING (id = (current_setting('request.jwt.claims', true)::json ->> 'customer')::int);
CREATE POLICY own ON orders TO portal
  USING (customer_id = (current_setting('request.jwt.claims', true)::json ->> 'customer')::int);
CREATE POLICY own ON order_lines TO portal
  USING (order_id IN (
    SELECT id FROM orders WHERE customer_id = (current_setting('request.jwt.claims', true)::json ->> 'customer')::int));

ALTER TABLE customers ENABLE ROW LEVEL SECURITY;
ALTER TABLE orders ENABLE ROW LEVEL SECURITY;
ALTER TABLE order_lines ENABLE ROW LEVEL SECURITY;
