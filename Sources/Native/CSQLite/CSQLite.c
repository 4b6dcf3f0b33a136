#if !__has_include(<sqlite3.h>)
#error "SQLite's headers are missing: run scripts/setup of the package Leibrix (docs/clients/swift-library.md)"
#endif
#include "CSQLite.h"
