# frozen_string_literal: true

module Holdfast
  module Logins
    # Finds the tenant in which a model would be saved now, from Active Record's shard and Apartment's tenant.
    module Tenants
      # These give each tenant its own IDs, and switch databases in ways of their own. Libraries that keep all tenants
      # in one table, such as acts_as_tenant, have unique IDs.
      UNSUPPORTED = %w[ActiveRecordShards Octopus Switchman].freeze

      class << self
        # The text that stands for the tenant in keys. It is nil for the default tenant, and for a shared model.
        def of(model)
          shard = shard_of(model)
          tenant = apartment_of(model) if apartment?
          # With Apartment, a shard is always followed by a slash, so that it differs from a tenant of the same name.
          parts = shard && apartment? ? [shard, tenant] : [*shard, *tenant]
          parts.map { |part| escape(part) }.join('/') if parts.any?
        end

        # Selects each tenant of the model in turn. A tenant with several names is selected once for each.
        def each(model, &block)
          names = apartment? ? ::Apartment.tenant_names : []
          each_shard(model) do
            yield
            names.each { |name| ::Apartment::Tenant.switch(name, &block) }
          end
        end

        def model?(model) = active_record? && model.is_a?(Class) && model < ActiveRecord::Base
        def apartment? = !defined?(::Apartment::Tenant).nil? && ::Apartment.respond_to?(:tenant_names)
        def unsupported = UNSUPPORTED.find { |name| Object.const_defined?(name) }

        # Whether the application has tenants, as far as that shows without a model.
        def in_use? = apartment? || selected_shards.any? { |shard| shard != :default }

        # Whether the model's accounts are stored in more than one tenant.
        def several?(model) = tenanted?(model) || sharded?(model) || (apartment? && !shared_by_apartment?(model))

        # Whether the application has selected a tenant, instead of getting the default one.
        def selected?(model) = selected_shards.any? || (apartment? && !apartment_of(model).nil?)

        private

        def tenanted?(model) = !defined?(ActiveRecord::Tenanted).nil? && model.try(:tenanted?)
        def selected_shards = active_record? ? ActiveRecord::Base.connected_to_stack.pluck(:shard).compact : []
        def active_record? = !defined?(ActiveRecord::Base).nil?
        def handler = ActiveRecord::Base.default_connection_handler
        def writing = ActiveRecord::Base.default_role

        def escape(part)
          part.to_s.encode('UTF-8').gsub(/[^A-Za-z0-9_.-]/) { |one| one.bytes.map { format('%%%02X', _1) }.join }
        end

        # A model is shared if it has no connection to the shard, or one that leads to the database of `:default`.
        # Rails' `default_shard` would not do: it is the first one, so a new order would give its logins to another.
        def shard_of(model)
          # The gem activerecord-tenanted connects to a tenant's shard only at the first query.
          return model.current_tenant if tenanted?(model)

          shard = model.current_shard
          return if [nil, database_of(model, :default)].include?(database_of(model, shard))

          # A model without a declared shard connects on demand, so this process may not know its other databases.
          shard if sharded?(model) || database_of(model, model.default_shard).nil?
        end

        def sharded?(model) = shards_of(model).lazy.filter_map { |shard| database_of(model, shard) }.uniq.first(2).many?

        def shards_of(model)
          # Only Rails 8 has a public list of a model's shards.
          shards = handler.send(:get_pool_manager, model.connection_specification_name)&.shard_names.to_a.uniq
          # Apartment 4 registers the pool of each tenant as a shard.
          prefix = ::Apartment.try(:config)&.shard_key_prefix if apartment?
          prefix ? shards.reject { |shard| shard.start_with?("#{prefix}_") } : shards
        end

        def database_of(model, shard)
          pool = handler.retrieve_connection_pool(model.connection_specification_name, role: writing, shard:)
          pool&.db_config&.configuration_hash
        end

        def each_shard(model, &block)
          return (model.try(:tenanted_subtenant_of) || model).with_each_tenant(&block) if tenanted?(model)

          shards_of(model).each { |shard| ActiveRecord::Base.connected_to(role: writing, shard:, &block) }
        end

        def apartment_of(model)
          return if shared_by_apartment?(model)

          # PostgreSQL's tenant can be a search path.
          tenant = Array(::Apartment::Tenant.current).first.to_s
          tenant.presence unless tenant == default_apartment.to_s
        end

        # Without a default tenant, Apartment 3 calls the application's own database by its name.
        def default_apartment
          ::Apartment::Tenant.default_tenant ||
            File.basename(ActiveRecord::Base.configurations.find_db_config(Rails.env).database, '.sqlite3')
        end

        # Apartment 4 pins shared models. Apartment 3 excludes them, and switches only one connection.
        def shared_by_apartment?(model)
          has_schema = model.table_name.to_s.include?('.')
          if ::Apartment.respond_to?(:pinned_model?)
            return ::Apartment.pinned_model?(model) || (has_schema && ::Apartment.config.tenant_strategy == :schema)
          end

          ::Apartment.excluded_models.any? { |name| model <= name.to_s.constantize } ||
            model.connection_specification_name != ::Apartment.connection_class.connection_specification_name ||
            (has_schema && ::Apartment.use_schemas)
        end
      end
    end
  end
end
