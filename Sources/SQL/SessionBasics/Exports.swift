// Nearly every file of the session targets uses these.
@_exported public import Doorway
@_exported public import QueryExecution
@_exported public import QueryRouter
@_exported public import Usage
