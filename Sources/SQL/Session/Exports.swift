// Programs import Session alone.
@_exported public import SessionAdministration
@_exported public import SessionCore
