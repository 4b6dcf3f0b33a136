// The targets above import this one alone.
@_exported public import SessionBasics
