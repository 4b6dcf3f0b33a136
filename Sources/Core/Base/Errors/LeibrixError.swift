/// The one error of the product: a stable code, what happened, and what to do about it.
///
/// `code` decides the SQLSTATE and the HTTP and gRPC statuses through one table (`ErrorCode`). `sqlState` overrides the
/// table's where an inner engine gave a more exact one.
public struct LeibrixError: Error, Sendable, Hashable {
    private struct Fields: Hashable {
        var code: ErrorCode
        var message: String
        var detail: String?
        var hint: String?
        var position: Int?
        var exactState: String?
        var subject: Subject?
        var level: Level?
    }

    /// How much a notice matters.
    public enum Level: String, Sendable { case debug, log, notice, warning, info }

    /// One word: a typed error is copied at every `try`, in code and in the frames of async functions, whether it is thrown or not.
    private indirect enum Box: Hashable { case of(Fields) }

    private var box: Box

    private var fields: Fields {
        get {
            switch box {
            case .of(let fields): fields
            }
        }
        set { box = .of(newValue) }
    }

    public var code: ErrorCode {
        get { fields.code }
        set { fields.code = newValue }
    }
    public var message: String {
        get { fields.message }
        set { fields.message = newValue }
    }
    public var detail: String? {
        get { fields.detail }
        set { fields.detail = newValue }
    }
    /// What the reader can do next, as a sentence.
    public var hint: String? {
        get { fields.hint }
        set { fields.hint = newValue }
    }
    /// 1-based position in characters (not bytes) of the statement's text.
    public var position: Int? {
        get { fields.position }
        set { fields.position = newValue }
    }

    /// When it is sent as a notice.
    public var level: Level {
        get { fields.level ?? (sqlState.hasPrefix("01") ? .warning : .notice) }
        set { fields.level = newValue }
    }

    @inline(never)
    public init(
        _ code: ErrorCode, _ message: String, detail: String? = nil, hint: String? = nil, position: Int? = nil,
        sqlState: String? = nil
    ) {
        box = .of(Fields(code: code, message: message, detail: detail, hint: hint, position: position, exactState: sqlState))
    }

    /// What a breach of a constraint is about, for clients that act on it.
    public struct Subject: Sendable, Hashable {
        public var schema: String
        public var table: String
        public var column: String?
        public var constraint: String?
        /// Where in the client's data: "COPY t, line 2".
        public var context: String?
        public init(schema: String, table: String, column: String? = nil, constraint: String? = nil) {
            self.schema = schema
            self.table = table
            self.column = column
            self.constraint = constraint
        }
    }

    public var subject: Subject? { fields.subject }

    public var context: String? { subject?.context }

    /// The same error, and where in the client's data it is.
    public func within(_ context: String) -> LeibrixError {
        var subject = subject ?? Subject(schema: "", table: "")
        subject.context = context
        return about(subject)
    }

    public func about(_ subject: Subject) -> LeibrixError {
        var error = self
        error.fields.subject = subject
        return error
    }

    /// Five characters of the SQL standard's and PostgreSQL's classes.
    public var sqlState: String { fields.exactState ?? code.sqlState }
}

extension LeibrixError: CustomStringConvertible {
    public var description: String {
        var text = "\(code.rawValue): \(message)"
        if let detail { text += " (\(detail))" }
        if let hint { text += " Hint: \(hint)" }
        return text
    }
}
