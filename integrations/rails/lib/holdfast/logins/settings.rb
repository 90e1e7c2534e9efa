# frozen_string_literal: true

module Holdfast
  module Logins
    # Checks `config.holdfast_logins`, and finds the application's scopes.
    class Settings
      MEMORY_URL = 'memory://'
      NAMES = %i[url client prefix limit lifetime session_keys user addresses].freeze

      attr_reader :unseen_logins

      def self.limit?(value) = value.nil? || (value.is_a?(Integer) && value.positive?)

      def initialize(config)
        @config = config
        @session_keys = Hash.try_convert(config.session_keys || {})&.symbolize_keys
        validate
        @store = config.url == MEMORY_URL ? stand_in : server
        @unseen_logins = UnseenLogins.new(@session_keys.values)
        return unless ambiguous_ids?

        Rails.logger.warn("Holdfast cannot tell Apartment's tenants apart, so users with the same ID see and end " \
                          "each other's devices. Set config.holdfast_logins.user to a lambda that returns TENANT:ID.")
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

      def devise_scopes_of(user) = scopes.grep(DeviseScope).select { |scope| user.is_a?(scope.model) }
      def addresses? = @config.addresses != false
      def names_users? = !@config.user.nil?
      def ambiguous_ids? = !names_users? && !defined?(::Apartment::Tenant).nil?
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
        prefix = name == :user ? @config.prefix : "#{@config.prefix}#{name}-"
        Records.new(@store, prefix, lifetime: @config.lifetime)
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
