# frozen_string_literal: true

module Holdfast
  module Logins
    # A kind of user with records of its own. This class is for hand-made logins, which keep the ID in the session.
    class Scope
      attr_reader :name, :records

      # `config` has the application's functions `user` and `limit`.
      def initialize(name, records, config, session_key)
        @name = name
        @records = records
        @config = config
        @session_key = session_key.to_s
      end

      # The session's keys for the gem's own part of a login: its claims, and what it requires of other scopes.
      def field = "holdfast.#{name}.login"
      def required_field = "holdfast.#{name}.required"
      def login_keys = [@session_key, field, required_field]
      def session_keys = login_keys
      def logged_in?(session) = !stored_in(session).nil?
      def account_in(session) = stored_in(session)

      # The tenant is the login's own, because the application may not have selected one yet.
      def user_in(session)
        return unless logged_in?(session)

        id = name_of(account_in(session))
        stored_login(session).claims.map(&:user).reverse.find { |user| user.id == id } || UserId.new(id, tenant)
      end

      def stored_login(session) = Login.load(session[field], session[required_field])

      # Whether the application finds its user by reading this key of the session.
      def read_by_application?(key) = key.to_s == @session_key

      # Equal IDs are the same user only in scopes of the same kind.
      def kind = model.try(:base_class) || model || name

      # The user of an account's records. Takes a model or its ID.
      def id_of(account) = UserId.new(name_of(account), tenant)

      # The selected tenant, unless it is the default one, or the application's function tells the users apart.
      def tenant
        return if @config.user
        return Tenants.of(model) if Tenants.model?(model)

        raise ConfigurationError, "config.holdfast_logins.#{Settings.missing_model(name)}" if Tenants.in_use?
      end

      # Records belong to the selected tenant, so those of an account that it lacks would escape the account's endings.
      def verify_tenant(account)
        return if @config.user || !Tenants.model?(model) || !Tenants.several?(model)
        return if model.unscoped.exists?(model.primary_key => name_of(account))

        raise ConfigurationError, "The selected tenant has no #{name} #{name_of(account)}. Select the tenant or " \
                                  "shard of this account first. If the tenants' IDs are unique, you can instead set " \
                                  'config.holdfast_logins.user to a lambda that returns the ID.'
      end

      # The account may have been deleted. With only an ID, that is assumed once a tenant is selected.
      def verify_tenant_of_ending(account)
        is_exempt = account.respond_to?(:to_key) ? account.try(:destroyed?) : tenant_selected?
        verify_tenant(account) unless is_exempt
      end

      def each_tenant(&) = @config.user || !Tenants.model?(model) ? yield : Tenants.each(model, &)

      def limit_of(account)
        limit = @config.limit.respond_to?(:call) ? @config.limit.call(argument(account)) : @config.limit
        return limit if Settings.limit?(limit)

        raise ConfigurationError, 'config.holdfast_logins.limit must return a positive integer, or nil.'
      end

      # Why a login ends that the application removes from the session.
      def removal_reason = 'logout'
      def model = name.to_s.camelize.safe_constantize
      def cookie_name = "remember_#{name}_holdfast"
      def cookie_options = Rails.configuration.session_options.slice(:path, :domain, :secure)

      # Whether the framework would log the user in again without the session.
      def remembered?(_request) = false
      def remember_for = 0

      # Puts a remembered user into the session.
      def resume(session, user)
        session[@session_key] = user.respond_to?(:to_key) ? user.to_key.first : user
      end

      # Makes the framework forget what it has cached about the user, or deletes its "remember me" cookie.
      def forget_user(_request) = nil
      def forget_cookie(_request) = nil

      # Deletes what an add-on has stored for the return from an impersonation.
      def forget_way_back(_session) = nil

      # The seconds after which the framework ends an idle login although its session lasts, or nil.
      def timeout = nil
      def timed_out?(_session) = false

      private

      def tenant_selected? = Tenants.model?(model) && Tenants.selected?(model)
      def name_of(account) = Login.user_id(@config.user ? @config.user.call(argument(account)) : account)

      # Unlike `session[key]`, this also sees the login of another tenant.
      def stored_in(session) = session.to_hash[@session_key]

      # What the application's functions get. The session has only the ID.
      def argument(account) = Login.user_id(account)
    end
  end
end
