# frozen_string_literal: true

module Holdfast
  module Logins
    # One `devise_for` of the routes.
    class DeviseScope < Scope
      def initialize(name, records, config, mapping)
        super(name, records, config, "warden.user.#{name}.key")
        @mapping = mapping
      end

      def session_keys = [*super, "warden.user.#{name}.session"]
      def model = @mapping.to
      def removal_reason = 'application'
      def cookie_name = "#{remember_key}_holdfast"
      def cookie_options = super.merge(rememberable_options.except(:key))
      def remembered?(request) = request.cookie_jar[remember_key].present?
      def remember_for = model.try(:remember_for).to_i

      def account_in(session) = (model.serialize_from_session(*session[@session_key]) if logged_in?(session))

      # Usually needs no query. The ID is compared again when Warden loads the user, who may then be another one.
      def user_in(session)
        return unless logged_in?(session)
        return stored_login(session).user if session[field]
        return account_in(session)&.then { |account| id_of(account) } if @config.user

        key = Array(session[@session_key]).first
        id_of(key.first) if key.is_a?(Array) && key.one?
      end

      def read_by_application?(_key) = false

      # Warden stores the user, once its strategy has succeeded.
      def resume(_session, _user) = nil

      # Warden's logout would revoke "remember me" on all of the user's devices.
      def forget_user(request)
        request.env['warden']&.set_user(nil, scope: name, store: false, run_callbacks: false)
        request.controller_instance&.instance_variable_set(:"@current_#{name}", nil)
      end

      def forget_cookie(request)
        request.cookie_jar.delete(remember_key, cookie_options)
      end

      def forget_way_back(session) = session.keys.grep(/\Adevise_masquerade_/).each { |key| session.delete(key) }

      # A model that overrides these methods decides for each account, which a check does not load.
      def timeout
        return unless model.try(:devise_modules)&.include?(:timeoutable)

        owners = %i[timeout_in timedout?].map { |method| model.instance_method(method).owner }
        model.timeout_in&.to_i if owners.uniq == [::Devise::Models::Timeoutable]
      end

      def timed_out?(session)
        last = session["warden.user.#{name}.session"]&.[]('last_request_at')
        last.is_a?(Integer) && timeout&.then { |seconds| last + seconds <= Time.now.to_i }
      end

      private

      def argument(account)
        return account if account.respond_to?(:to_key)

        model.to_adapter.get(account) ||
          raise(ArgumentError, "Holdfast finds no #{model} #{account.inspect} for the setting `user`. Pass the model.")
      end

      def rememberable_options = model.try(:rememberable_options) || {}
      def remember_key = rememberable_options.fetch(:key, "remember_#{name}_token")
    end
  end
end
