internal import Glibc

/// Ends the process without its exit handlers. They tear down OpenSSL and DuckDB while other threads, such as a follower
/// of etcd that connects again, may still use them.
func endProcess(_ code: Int32) -> Never {
    fflush(nil)
    _exit(code)
}
