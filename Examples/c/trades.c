// Pushes trades into a source, and prints each symbol's volume when a window closes.
//
//   cc trades.c $(pkg-config --cflags --libs leibrix) -o trades && ./trades
#include <leibrix.h>
#include <stdio.h>
#include <stdlib.h>

static void check(int status) {
	if (status == LEIBRIX_OK)
		return;
	fprintf(stderr, "%s: %s\n%s\n", leibrix_last_error_code(), leibrix_last_error(), leibrix_last_error_hint());
	exit(1);
}

// Symbols are read as text, and volumes straight from an Arrow buffer.
static void print_volumes(const leibrix_batch *batch) {
	struct ArrowArray column;
	check(leibrix_batch_export_column(batch, 1, &column, NULL));
	const double *volumes = column.buffers[1];
	for (int64_t row = 0; row < column.length; row++) {
		char *symbol;
		check(leibrix_batch_text(batch, row, 0, &symbol));
		printf("%s %.2f\n", symbol, volumes[row]);
		leibrix_string_free(symbol);
	}
	column.release(&column);
}

int main(void) {
	const char *definitions = "CREATE SOURCE trades (symbol VARCHAR, amount DOUBLE, ts TIMESTAMP, WATERMARK FOR ts);"
							  "CREATE STREAM volumes AS SELECT symbol, sum(amount) AS volume FROM trades"
							  "  GROUP BY symbol, tumble(ts, INTERVAL '1 minute') EMIT ON WINDOW CLOSE";
	const char *trades[] = {
		"ACME", "10.50", "2026-01-01 09:00:05", // the first minute
		"BOLT", "7.00",  "2026-01-01 09:00:20", //
		"ACME", "20.25", "2026-01-01 09:00:40", //
		"ACME", "1.00",  "2026-01-01 09:01:10", // closes it
	};
	leibrix_connection *db;
	leibrix_stream *volumes;
	check(leibrix_open(NULL, &db));
	check(leibrix_execute(db, definitions, NULL, NULL));
	check(leibrix_subscribe(db, "volumes", -1, NULL, &volumes));

	leibrix_writer *writer;
	leibrix_batch *batch;
	check(leibrix_writer_create(db, "trades", &writer));
	check(leibrix_batch_create(trades, 4, 3, &batch));
	check(leibrix_writer_write(writer, batch));
	check(leibrix_writer_close(writer));
	leibrix_batch_free(batch);

	check(leibrix_stream_next(volumes, &batch));
	print_volumes(batch);
	leibrix_batch_free(batch);
	leibrix_stream_free(volumes);
	leibrix_connection_free(db);
	return 0;
}
