package import Base

extension LeibrixError {
    /// The last message of a session that was told to go while its server runs on.
    package static let terminated = LeibrixError(.shuttingDown, "terminating connection due to administrator command", hint: "Another session has ended this one.")
}
