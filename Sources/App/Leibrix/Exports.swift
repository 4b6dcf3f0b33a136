// `import Leibrix` offers the server, its roles and its commands beside the embedded API.
@_exported public import Backups
@_exported public import ClusterAdministration
@_exported public import ClusterRoles
@_exported public import EmbeddedSession
@_exported public import LeibrixDemo
@_exported public import LeibrixServer
@_exported public import LeibrixUp
@_exported public import ServerConfiguration
@_exported public import TenantRole
