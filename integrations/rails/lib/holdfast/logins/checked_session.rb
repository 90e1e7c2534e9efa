# frozen_string_literal: true

module Holdfast
  module Logins
    # Checks the logins whenever a session is loaded, for which Rails has no hook. A middleware that loaded every
    # session would add a cookie to responses that use none, and which a shared cache may store.
    module CheckedSession
      # Has one session, for trying the private method at startup.
      class ProbeStore
        def session_exists?(_request) = true
        def extract_session_id(_request) = 'id'
        def load_session(_request) = ['id', { 'key' => 'value' }]
      end

      def self.install
        require 'action_dispatch/middleware/session/abstract_store'
        # Rails 8.2 has moved the class.
        owner = ActionDispatch::Http.const_defined?(:Session, false) ? ActionDispatch::Http : ActionDispatch::Request
        probe(owner::Session)
        owner::Session.prepend(self)
      rescue NameError, ArgumentError, TypeError => e
        raise ConfigurationError, "Holdfast cannot check the sessions of Rails #{Rails.version} (#{e.message}). " \
                                  'Upgrade the gem holdfast-logins.'
      end

      # The first read must call `load!` once, after which the session has its request and its data.
      def self.probe(session_class)
        request = ActionDispatch::Request.new({})
        session = session_class.create(ProbeStore.new, request, {})
        seen = []
        session.define_singleton_method(:load!) { super().tap { seen << [@req, self['key']] } }
        2.times { session['key'] }
        raise TypeError, "#{session_class}#load! no longer loads a session" unless seen == [[request, 'value']]
      end

      # A hand-made login's ID would be somebody else's in another tenant, so there the session seems to lack it.
      def [](key) = super.then { |value| value unless hidden?(key) }
      def dig(key, *) = super.then { |value| value unless hidden?(key) }
      def fetch(key, ...) = key?(key) ? super : {}.fetch(key.to_s, ...)

      %i[key? has_key? include?].each { |name| define_method(name) { |key| super(key) && !hidden?(key) } }

      private

      def hidden?(key) = @req.env[Guards::ENV_KEY]&.hide?(key)

      def load!
        super
        Guards.of(@req.env).all unless @by.is_a?(ProbeStore)
      end
    end
  end
end
