// Ends a build without DuckDB's headers with the way to them. Before the first of those headers.
#pragma once
#if !__has_include(<duckdb.h>)
#error                                                                                                                 \
	"DuckDB's headers are missing. Run scripts/setup of the package Leibrix (where it is a dependency: bash .build/checkouts/leibrix/scripts/setup), or install leibrix, or set LEIBRIX_DEPS: docs/clients/swift-library.md"
#endif
