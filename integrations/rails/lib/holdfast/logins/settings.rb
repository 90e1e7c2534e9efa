# frozen_string_literal: true

module Holdfast
  module Logins
    # Checks `config.holdfast_logins`, and finds the application's scopes.
    class Settings
      MEMORY_URL = 'memory://'
      NAMES = %i[url client prefix limit lifetime session_keys user addresses].freeze

      attr_reader :unseen_logins

      def self.limit?(value) = value.nil? || (value.is_a?(Integer) && value.positive?)

      def self.missing_model(name)
        "user must be a lambda that returns an ID such as TENANT:ID, because the scope #{name.inspect} has no model " \
          'of Active Record that shows its tenant. Or name the key in session_keys after the model, such as :account.'
      end

      def initialize(config)
        @config = config
        @session_keys = Hash.try_convert(config.session_keys || {})&.symbolize_keys
        validate
        validate_tenants unless names_users?
        @store = config.url == MEMORY_URL ? stand_in : server
        @unseen_logins = UnseenLogins.new(@session_keys.values)
      end

      def scopes
        (@session_keys.keys | devise_mappings.keys).map { |name| scope(name) }
      end

      def scope(name = nil)
        name = name&.to_sym || @session_keys.keys.first || (::Devise.default_scope if devise_mappings.any?)
        key = @session_keys[name]
        mapping = devise_mappings[name]
        demand !(key && mapping), "session_keys must not name #{name.inspect}, which is a scope of Devise."
        demand key || mapping, "session_keys and the routes of Devise have no scope #{name.inspect}."
        key ? Scope.new(name, records(name), @config, key) : DeviseScope.new(name, records(name), @config, mapping)
      end

      # This scope, followed by the others that have the same kind of user.
      def scopes_like(scope) = [scope, *scopes.select { |other| other.kind == scope.kind }].uniq(&:name)

      def scopes_of(account) = scopes.select { |scope| scope.model.is_a?(Class) && account.is_a?(scope.model) }
      def addresses? = @config.addresses != false
      def names_users? = !@config.user.nil?
      def inspect = "#<#{self.class}>"

      private

      def devise_mappings
        return {} unless defined?(::Devise)

        # Rails 8 loads the routes, which declare the scopes, only on demand.
        Rails.application.try(:reload_routes_unless_loaded)
        ::Devise.mappings
      end

      # No scope's prefix is the start of another's keys, whatever its name.
      def records(name)
        Records.new(@store, @config.prefix, name == :user ? '' : "#{name}-", lifetime: @config.lifetime) do
          scopes_like(scope(name)).map(&:records)
        end
      end

      def validate_tenants
        library = Tenants.unsupported
        demand library.nil?, 'user must be a lambda that returns an ID such as TENANT:ID, because Holdfast cannot ' \
                             "tell the tenants of #{library} apart."
        return unless Tenants.apartment?

        @session_keys.each_key { |name| demand Object.const_defined?(name.to_s.camelize), Settings.missing_model(name) }
      end

      def validate
        prefix, limit, lifetime = @config.values_at(:prefix, :limit, :lifetime)
        unknown = (@config.keys - NAMES).first
        demand unknown.nil?, "#{unknown} is no setting. There are #{NAMES.to_sentence}."
        demand prefix.is_a?(String) && !prefix.empty?, "prefix must be this application's own, such as 'shop:'."
        demand Settings.limit?(limit) || limit.respond_to?(:call), 'limit must be a positive integer, a lambda or nil.'
        demand @config.user.nil? || @config.user.respond_to?(:call), 'user must be a lambda that returns an ID, or nil.'
        demand [nil, true, false].include?(@config.addresses), 'addresses must be true or false.'
        demand lifetime.nil? || (lifetime.is_a?(Numeric) && lifetime >= 1 && lifetime.to_f.finite?),
               'lifetime must be a duration of at least a second, or nil.'
        demand @session_keys, 'session_keys must be a hash, such as { user: :user_id }.'
        demand @session_keys.any? || defined?(::Devise),
               'session_keys must say where the session holds the user, such as { user: :user_id }. Without that ' \
               "or Devise, Holdfast sees no login. Rails' authentication generator keeps its logins in SQL instead."
      end

      def server
        if @config.client
          demand @config.client.is_a?(Proc), 'client must be a lambda that returns a new Redis client.'
          return Server.new(@config.client)
        end
        demand @config.url.is_a?(String) && !@config.url.empty?,
               "url must be that of Holdfast's proxy, such as 'redis://:TOKEN@127.0.0.1:6379'."
        Server.at(@config.url)
      end

      def stand_in
        problem = "url is #{MEMORY_URL}, so a logout holds only in this process, until it restarts."
        demand Rails.env.test? || Rails.env.development?, "#{problem} That is allowed only in tests and development."
        Rails.logger.warn("config.holdfast_logins.#{problem}") unless Rails.env.test?
        Memory.new
      end

      def demand(condition, message)
        raise ConfigurationError, "config.holdfast_logins.#{message}" unless condition
      end
    end
  end
end
