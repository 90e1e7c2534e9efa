package holdfast.logins;

import org.jspecify.annotations.Nullable;

/** Who sends a request: its User-Agent header, its address, and whether the application calls it a machine. */
record Client(@Nullable String agent, @Nullable String address, boolean isMachine) {}
