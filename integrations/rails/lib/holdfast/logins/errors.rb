# frozen_string_literal: true

module Holdfast
  module Logins
    class Error < StandardError; end

    # A setting, the token or the server's version is wrong, so a retry will not help.
    class ConfigurationError < Error; end

    # Holdfast was unreachable, or failed a command. The user is not logged out.
    class ServerError < Error; end

    # The request has no login, or its login ended while it was running.
    class NotLoggedInError < Error; end

    # Ending devices requires that the user has authenticated in the last ten minutes.
    class ReauthenticationRequiredError < Error; end
  end
end
