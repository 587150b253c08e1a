-- One order of a shop, as a script of pgbench. Order numbers have 13 digits.
\set customer random_zipfian(1, 1000000, 1.05)
\set number random(1000000000000, 9999999999999)
\set cents random_exponential(100, 200000, 6)
SELECT gen_random_uuid() AS payment \gset
BEGIN;
INSERT INTO orders VALUES (:number, :customer, :payment, :cents, 'created', now()) ON CONFLICT DO NOTHING;
\if :cents % 50 = 0
UPDATE orders SET state = 'declined', changed = now() WHERE number = :number;
\elif :cents % 997 = 1
DELETE FROM orders WHERE number = :number RETURNING payment AS refunded;
\else
UPDATE orders SET state = 'paid', changed = now() WHERE number = :number AND payment = :payment;
\endif
COMMIT;
\if :cents % 4 = 0
SELECT number, cents, state FROM orders WHERE customer = :customer LIMIT 20;
\endif
