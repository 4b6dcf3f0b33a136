package import Base

/// What sessions ask of a follower.
package protocol FollowerControl: Sendable {
    /// When the last commit that the database has was made.
    var lastCommitMicros: Int64? { get }
    /// The database has every commit that was made before this time.
    var completeMicros: Int64? { get }
    /// Fences the primary, and has the server restart in its place. Returns a warning if commits may be lost. Blocks.
    func promote() throws(LeibrixError) -> LeibrixError?
}
