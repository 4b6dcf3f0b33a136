package import Base
package import TableEngine
internal import WriteAheadLog

extension TableBackup.Summary {
    /// Throws `outOfRange` unless a restore to the goal has exactly the rows that the tables had then.
    package func requireHeld(_ goal: TableBackup.Goal, subject: String) throws(LeibrixError) {
        switch goal {
        case .position(let position) where position < from || position > to:
            throw LeibrixError(
                .outOfRange, "\(subject) reaches from \(from) to \(to), not to \(position)", hint: "Use another backup."
            )
        case .time(let micros) where micros < firstMicros ?? .min:
            throw .outOfReach("\(subject) begins at \(timeText(firstMicros ?? 0))")
        case .time(let micros) where micros > completeMicros:
            throw .outOfReach("\(subject) ends at \(timeText(completeMicros))")
        default: break
        }
    }
}
