#if !__has_include(<yaml.h>)
#error "libyaml's headers are missing: run scripts/setup of the package Leibrix (docs/clients/swift-library.md)"
#endif
#include "CYAML.h"
