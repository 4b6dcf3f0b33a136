#if !__has_include(<expat.h>)
#error "Expat's headers are missing: run scripts/setup of the package Leibrix (docs/clients/swift-library.md)"
#endif
#include "CExpat.h"
