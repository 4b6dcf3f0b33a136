// A host's place in a cluster: a tenant's home, which defines sharded sources, or one of their tasks. Tasks call the
// home, never the other way round, and every call may be repeated.
package import Base

package enum TaskRole: Sendable {
    case home(TaskRegistry)
    case task(TaskContext)

    var registry: TaskRegistry? { if case .home(let registry) = self { registry } else { nil } }
    var task: TaskContext? { if case .task(let context) = self { context } else { nil } }
}

/// Where a task is, as the cluster's store has it.
package struct TaskPlacement: Sendable {
    package var worker: String?
    package var standby: String?
    package var term: Int64
    /// As in leibrix.homes.
    package var state: String

    package init(worker: String?, standby: String?, term: Int64, state: String) {
        (self.worker, self.standby, self.term, self.state) = (worker, standby, term, state)
    }
}

/// What a home needs of its cluster. Calls that throw ask the store, and block.
package protocol TaskCluster: Sendable {
    /// Has the tasks placed, each with an empty folder.
    func declare(_ group: ShardGroup) throws(LeibrixError)
    /// Ends the tasks, and deletes their files.
    func drop(_ group: ShardGroup) throws(LeibrixError)
    /// Throws unless this host is the tenant's home now. One that was replaced has old definitions.
    func confirmHome() throws(LeibrixError)
    /// The tenant's groups, as last heard of.
    var groups: [ShardGroup] { get }
    func placement(of task: Int, in group: ShardGroup) -> TaskPlacement?
}

/// A task's connection to its tenant's home, wherever that is. One call at a time.
package protocol HomeChannel: Sendable {
    /// What `TaskHome.answer` returns for the message. Blocks.
    func call(_ message: [UInt8]) throws(LeibrixError) -> JSON
}

package struct TaskContext: Sendable {
    let group: String
    let index: Int
    let term: Int64
    /// Makes a channel. Reports have their own, which the home serves apart from those that wait for disks.
    let connect: @Sendable (_ isForReports: Bool) -> any HomeChannel

    package init(group: String, index: Int, term: Int64, connect: @escaping @Sendable (Bool) -> any HomeChannel) {
        (self.group, self.index, self.term, self.connect) = (group, index, term, connect)
    }
}

/// A call to the home: `u32 length · JSON · bytes to the end`.
struct TaskMessage {
    enum Kind: String { case report, rows, lookup }

    let kind: Kind
    let body: JSON
    let bytes: [UInt8]

    static func encode(_ kind: Kind, _ body: JSON, _ bytes: [UInt8] = []) -> [UInt8] {
        var message: [UInt8] = []
        message.append(text: (["kind": .string(kind.rawValue), "body": body] as JSON).text())
        return message + bytes
    }

    init(_ message: [UInt8]) throws(LeibrixError) {
        var offset = 0
        let json = try JSON.parse(try message.text(at: &offset))
        guard let kind = json["kind"]?.string.flatMap(Kind.init), let body = json["body"] else { throw Self.unreadable }
        (self.kind, self.body, bytes) = (kind, body, Array(message[offset...]))
    }

    static var unreadable: LeibrixError {
        LeibrixError(
            .protocolViolation, "a message of a task cannot be read", hint: "Bring all workers to one release.")
    }
}
