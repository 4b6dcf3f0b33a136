"""The SQL that applications and BI tools send, over related tables, beside DuckDB and ClickHouse."""
