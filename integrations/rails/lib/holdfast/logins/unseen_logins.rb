# frozen_string_literal: true

module Holdfast
  module Logins
    # Warns that `session_keys` may be wrong. Nothing else marks a hand-made login, so until a session has had the
    # configured key, any other key could be one.
    class UnseenLogins
      FRAMEWORK_KEYS = /\A(session_id|_csrf_token|flash|.*return_to)\z/
      # Other keys belong to libraries, or differ between visitors and can hold a secret.
      PLAIN_KEYS = /\A[a-z_]{1,30}\z/i
      REPORTED_MAX = 20

      def initialize(session_keys)
        @unseen = @configured = session_keys.map(&:to_s)
        @reported = []
      end

      def report(session)
        return if @unseen.empty? || @reported.size >= REPORTED_MAX || !session.try(:loaded?)

        @unseen -= session.keys
        others = session.keys.grep(PLAIN_KEYS).grep_v(FRAMEWORK_KEYS) - @configured - @reported
        return if @unseen.empty? || others.empty?

        @reported += others
        Rails.logger.warn("Holdfast has seen no login in #{@unseen.map { |key| "session[:#{key}]" }.join(' or ')} " \
                          "yet, but a session holds #{others.inspect}. If that is a login, it is not protected: " \
                          'correct config.holdfast_logins.session_keys, and call holdfast_logins.start.')
      end
    end
  end
end
