// The bindings that one connection keeps for the statements of a shape (ADR 0053).
#pragma once
#include <duckdb.h>

#ifdef __cplusplus
extern "C" {
#endif

// Its texts must be equal but for their values, and for the lengths of their lists. Literals must have equal types.
typedef struct lbx_shape lbx_shape;
lbx_shape *lbx_shape_create(void);
void lbx_shape_release(lbx_shape *shape);

// The bytes of a literal, or of a parameter's first use.
typedef struct lbx_value_place {
	uint32_t start, end;
	// It is an item of a list, and one after the first.
	bool is_item, is_next_item;
} lbx_value_place;

// One text of a shape, which must outlive it. A binding lives for as long as a text that has last used it.
typedef struct lbx_shaped_text lbx_shaped_text;
lbx_shaped_text *lbx_shaped_text_create(lbx_shape *shape, const char *sql, const lbx_value_place *places, size_t count);
void lbx_shaped_text_release(lbx_shaped_text *text);
// Whether its last bind was a copy of a kept one.
bool lbx_shaped_text_was_copied(const lbx_shaped_text *text);

// What lbx_prepare and lbx_prepared_bind are called for from now on. With NULL they keep and reuse nothing.
void lbx_connection_set_shaped_text(duckdb_connection connection, lbx_shaped_text *text);

// Whether statement_timestamp() was computed since the last call.
bool lbx_connection_take_statement_start_read(duckdb_connection connection);
// The plan that was just prepared reads the clock. It is run as it is, until lbx_prepared_expire.
void lbx_prepared_keep_moment(duckdb_prepared_statement statement);

#ifdef __cplusplus
}
#endif
