internal import Base
internal import Catalog
internal import SessionCore

extension PolicyBinder {
    /// Throws for a condition that could not be enforced with the casts that it needs.
    func requireWrittenCasts(in written: String, on relation: DatasetName) throws(LeibrixError) {
        guard PolicyCasts.written(into: written, on: relation, context.planner.namespace) == nil else { return }
        throw LeibrixError(
            .notSupported, "a policy cannot compare a computed citext with a text without a cast",
            hint: "Cast the text to citext to ignore the case, or the citext to text to see it.")
    }
}
