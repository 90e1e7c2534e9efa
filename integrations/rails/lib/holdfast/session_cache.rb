# frozen_string_literal: true

require 'active_support'
require 'active_support/cache'
require 'active_support/cache/redis_cache_store'

module Holdfast
  # A cache for `config.session_store :cache_store`. Rails' own ignores Redis errors, so it logs users out in an outage,
  # and reports success for a change that it has not saved.
  class SessionCache < ActiveSupport::Cache::RedisCacheStore
    # The timeouts outlast a proxy's wait for a leader, and the second attempt outlasts its restart.
    CLIENT_OPTIONS = { read_timeout: 10, write_timeout: 10, reconnect_attempts: 1 }.freeze

    # With the option `redis`, Rails 8.2 returns an object of another class, so `initialize` would be too late.
    def self.new(**options)
      super(**CLIENT_OPTIONS, **options, error_handler: ->(exception:, **) { raise exception })
    end

    # Rails 6.1 also ignores the errors of the handler, so there the private method that calls it is replaced.
    if ActiveSupport::VERSION::MAJOR < 7
      unless private_method_defined?(:failsafe)
        raise LoadError, 'Holdfast::SessionCache needs RedisCacheStore#failsafe, which this Rails lacks.'
      end

      private def failsafe(*, **) = yield # rubocop:disable Style/AccessModifierDeclarations
    end
  end
end
