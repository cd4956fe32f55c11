// The SQL of the five transactions. Every server gets the same text.
//
// The lines of an order travel as arrays, so a New-Order takes nine round trips whatever its size.
#pragma once

#include <array>

namespace borealis::tpcc {

struct Statement {
  const char* name;
  const char* sql;
};

inline constexpr auto kStatements = std::to_array<Statement>({
    {"begin", "BEGIN ISOLATION LEVEL READ COMMITTED"},
    {"commit", "COMMIT"},
    {"rollback", "ROLLBACK"},

    // New-Order (clause 2.4)
    {"get_discount", R"(
      SELECT w_tax, c_discount, c_last, c_credit FROM warehouse, customer
      WHERE w_id = $1 AND c_w_id = $1 AND c_d_id = $2 AND c_id = $3)"},
    {"take_order_id", R"(
      UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = $1 AND d_id = $2
      RETURNING d_next_o_id - 1, d_tax)"},
    {"add_order", "INSERT INTO orders VALUES ($1, $2, $3, $4, localtimestamp, NULL, $5, $6)"},
    {"add_new_order", "INSERT INTO new_order VALUES ($1, $2, $3)"},
    {"get_items", "SELECT i_id, i_price, i_name, i_data FROM item WHERE i_id = ANY ($1::int[])"},
    {"take_stock", R"(
      UPDATE stock SET
        s_quantity = s_quantity - quantity
          + CASE WHEN s_quantity - quantity < 10 THEN 91 ELSE 0 END,
        s_ytd = s_ytd + quantity,
        s_order_cnt = s_order_cnt + 1,
        s_remote_cnt = s_remote_cnt + CASE WHEN supplier = $1 THEN 0 ELSE 1 END
      FROM unnest($3::int[], $4::int[], $5::int[]) AS line (item, supplier, quantity)
      WHERE s_w_id = supplier AND s_i_id = item
      RETURNING s_i_id,
        CASE $2::int WHEN 1 THEN s_dist_01 WHEN 2 THEN s_dist_02 WHEN 3 THEN s_dist_03
          WHEN 4 THEN s_dist_04 WHEN 5 THEN s_dist_05 WHEN 6 THEN s_dist_06 WHEN 7 THEN s_dist_07
          WHEN 8 THEN s_dist_08 WHEN 9 THEN s_dist_09 ELSE s_dist_10 END,
        s_quantity, s_data)"},
    {"add_lines", R"(
      INSERT INTO order_line (ol_w_id, ol_d_id, ol_o_id, ol_i_id, ol_supply_w_id, ol_quantity,
                              ol_amount, ol_dist_info, ol_number)
      SELECT $1::int, $2::int, $3::int, *
      FROM unnest($4::int[], $5::int[], $6::int[], $7::numeric[], $8::text[]) WITH ORDINALITY)"},

    // Payment (clause 2.5)
    {"pay_warehouse", R"(
      UPDATE warehouse SET w_ytd = w_ytd + $2 WHERE w_id = $1
      RETURNING w_name, w_street_1, w_street_2, w_city, w_state, w_zip)"},
    {"pay_district", R"(
      UPDATE district SET d_ytd = d_ytd + $3 WHERE d_w_id = $1 AND d_id = $2
      RETURNING d_name, d_street_1, d_street_2, d_city, d_state, d_zip)"},
    {"find_customers", R"(
      SELECT c_id FROM customer WHERE c_w_id = $1 AND c_d_id = $2 AND c_last = $3
      ORDER BY c_first)"},
    {"pay_customer", R"(
      UPDATE customer SET
        c_balance = c_balance - $4,
        c_ytd_payment = c_ytd_payment + $4,
        c_payment_cnt = c_payment_cnt + 1,
        c_data = CASE c_credit WHEN 'BC' THEN left($5 || c_data, 500) ELSE c_data END
      WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3
      RETURNING c_first, c_middle, c_last, c_street_1, c_street_2, c_city, c_state, c_zip, c_phone,
        c_since, c_credit, c_credit_lim, c_discount, c_balance,
        CASE c_credit WHEN 'BC' THEN left(c_data, 200) END)"},
    {"add_history", "INSERT INTO history VALUES ($1, $2, $3, $4, $5, localtimestamp, $6, $7)"},

    // Order-Status (clause 2.6)
    {"get_balance", R"(
      SELECT c_balance, c_first, c_middle, c_last FROM customer
      WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3)"},
    {"get_last_order", R"(
      SELECT o_id, o_entry_d, o_carrier_id FROM orders
      WHERE o_w_id = $1 AND o_d_id = $2 AND o_c_id = $3 ORDER BY o_id DESC LIMIT 1)"},
    {"get_lines", R"(
      SELECT ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d FROM order_line
      WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3)"},

    // Delivery (clause 2.7)
    {"take_oldest_order", R"(
      DELETE FROM new_order WHERE no_w_id = $1 AND no_d_id = $2 AND no_o_id = (
        SELECT no_o_id FROM new_order WHERE no_w_id = $1 AND no_d_id = $2
        ORDER BY no_o_id LIMIT 1 FOR UPDATE)
      RETURNING no_o_id)"},
    {"set_carrier", R"(
      UPDATE orders SET o_carrier_id = $4 WHERE o_w_id = $1 AND o_d_id = $2 AND o_id = $3
      RETURNING o_c_id)"},
    {"deliver_lines", R"(
      UPDATE order_line SET ol_delivery_d = localtimestamp
      WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3 RETURNING ol_amount)"},
    {"charge_customer", R"(
      UPDATE customer SET c_balance = c_balance + $4, c_delivery_cnt = c_delivery_cnt + 1
      WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3)"},

    // Stock-Level (clause 2.8)
    {"get_next_order_id", "SELECT d_next_o_id FROM district WHERE d_w_id = $1 AND d_id = $2"},
    {"count_low_stock", R"(
      SELECT count(DISTINCT s_i_id) FROM order_line, stock
      WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id < $3 AND ol_o_id >= $3 - 20
        AND s_w_id = $1 AND s_i_id = ol_i_id AND s_quantity < $4)"},
});

}  // namespace borealis::tpcc
