#if !__has_include(<expat.h>)
#error "Expat's headers are missing: run scripts/setup of the package Leibrix (docs/embedding.md)"
#endif
#include "CExpat.h"
