// An archive's identity is its first owner's name. A copy of the archive keeps it, and one that is begun anew at the
// same location has another.
package import Base

package struct ArchiveOrigin: Sendable {
    private let bucket: any Bucket
    /// nil where there is no owner.
    package let name: String?

    /// Blocks.
    package init(_ bucket: any Bucket) throws(LeibrixError) {
        let bytes = try bucket.read(Ownership.object(1))
        self.bucket = bucket
        name = bytes.map { String(decoding: $0, as: UTF8.self) }
    }

    /// For a follower, which must not apply another history to its rows. Blocks.
    func requireUnchanged() throws(LeibrixError) {
        guard let name, let present = try ArchiveOrigin(bucket).name, present != name else { return }
        throw LeibrixError(
            .objectInUse, "\(bucket.location) holds another archive than the one that this follower has read",
            hint: "Bring that one back, or restart the follower to follow the new one.")
    }
}
