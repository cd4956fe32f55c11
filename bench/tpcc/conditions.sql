-- The consistency conditions of clause 3.3.2. Each statement returns the numbers of the conditions
-- that it checks, and how many warehouses, districts, orders or customers violate them. Condition 11
-- holds only until the first Delivery, and is left out.

SELECT '1, 8', count(*) FROM warehouse
LEFT JOIN (SELECT d_w_id AS w_id, sum(d_ytd) AS districts FROM district GROUP BY 1) d USING (w_id)
LEFT JOIN (SELECT h_w_id AS w_id, sum(h_amount) AS paid FROM history GROUP BY 1) h USING (w_id)
WHERE (w_ytd = districts AND w_ytd = paid) IS NOT TRUE;

SELECT '2, 3, 9', count(*) FROM district
LEFT JOIN (SELECT o_w_id AS d_w_id, o_d_id AS d_id, max(o_id) AS last_order
           FROM orders GROUP BY 1, 2) o USING (d_w_id, d_id)
LEFT JOIN (SELECT no_w_id AS d_w_id, no_d_id AS d_id,
                  min(no_o_id) AS first_new, max(no_o_id) AS last_new, count(*) AS new_orders
           FROM new_order GROUP BY 1, 2) n USING (d_w_id, d_id)
LEFT JOIN (SELECT h_w_id AS d_w_id, h_d_id AS d_id, sum(h_amount) AS paid
           FROM history GROUP BY 1, 2) h USING (d_w_id, d_id)
WHERE (d_next_o_id - 1 = last_order AND d_ytd = paid
       AND (new_orders IS NULL OR last_new = last_order AND last_new - first_new + 1 = new_orders)
      ) IS NOT TRUE;

-- With the full joins, condition 6 for every order implies condition 4.
SELECT '4, 5, 6, 7', count(*) FROM orders
FULL JOIN new_order ON no_w_id = o_w_id AND no_d_id = o_d_id AND no_o_id = o_id
FULL JOIN (SELECT ol_w_id, ol_d_id, ol_o_id, count(*) AS lines, count(ol_delivery_d) AS delivered
           FROM order_line GROUP BY 1, 2, 3) l
  ON ol_w_id = o_w_id AND ol_d_id = o_d_id AND ol_o_id = o_id
WHERE ((o_carrier_id IS NULL) = (no_o_id IS NOT NULL) AND o_ol_cnt = lines
       AND delivered = CASE WHEN o_carrier_id IS NULL THEN 0 ELSE lines END) IS NOT TRUE;

SELECT '10, 12', count(*) FROM customer
LEFT JOIN (SELECT o_w_id AS c_w_id, o_d_id AS c_d_id, o_c_id AS c_id, sum(ol_amount) AS charged
           FROM orders JOIN order_line ON ol_w_id = o_w_id AND ol_d_id = o_d_id AND ol_o_id = o_id
           WHERE ol_delivery_d IS NOT NULL AND ol_amount <> 0
           GROUP BY 1, 2, 3) l USING (c_w_id, c_d_id, c_id)
LEFT JOIN (SELECT h_c_w_id AS c_w_id, h_c_d_id AS c_d_id, h_c_id AS c_id, sum(h_amount) AS paid
           FROM history GROUP BY 1, 2, 3) h USING (c_w_id, c_d_id, c_id)
WHERE (c_balance = coalesce(charged, 0) - paid
       AND c_balance + c_ytd_payment = coalesce(charged, 0)) IS NOT TRUE;

-- This one is not in the specification: the stock has counted every line ordered since the load.
SELECT 'stock', count(*)
FROM (SELECT sum(s_ytd) AS taken, sum(s_order_cnt) AS takings FROM stock) s,
     (SELECT coalesce(sum(ol_quantity), 0) AS ordered, count(*) AS lines FROM order_line
      WHERE ol_o_id > (SELECT max(c_id) FROM customer WHERE c_w_id = 1 AND c_d_id = 1)) l
WHERE (taken = ordered AND takings = lines) IS NOT TRUE;
