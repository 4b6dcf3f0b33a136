internal import Glibc

package enum ProcessEnd {
    package static func now(_ code: Int32) -> Never { Glibc._exit(code) }
}

package enum Terminal {
    package static var isOutput: Bool { isatty(1) == 1 }
}
