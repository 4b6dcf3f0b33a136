// Additions to the instances that read the files of lakes.
#pragma once
#include "lbx_scan.h"

#ifdef __cplusplus
extern "C" {
#endif

// Once an instance.
void lbx_file_pruning_install(duckdb_connection connection);
// Promises that a date or timestamp column of a Parquet file has no NULL, and no value outside these microseconds.
// Queries of this connection whose filters exclude that range then do not open the file.
void lbx_file_pruning_add(duckdb_connection connection, const char *path, const char *column, int64_t low,
                          int64_t high);

// Makes the instance refuse S3 addresses with a query string, in which DuckDB would take another endpoint.
void lbx_refuse_address_options(duckdb_connection connection);

#ifdef __cplusplus
}
#endif
